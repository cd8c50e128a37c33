package search

import (
	"context"
	"strings"

	"github.com/captf/captf-runner/internal/state/address"
	"github.com/captf/captf-runner/runner/internal/recovery/object"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
	"github.com/captf/captf-runner/runner/internal/step"
)

// anyKubernetesObject is the data source that returns an object with its status.
const anyKubernetesObject = "kubernetes_resource"

// Statuses reads the current status of the Kubernetes objects of these changes, and returns it by address. Their types
// must have a [provider.Wait]. The text of an unread or unanswered status says what went wrong. An error means that the
// run was asked to stop, or that the state could not be read.
//
// Like every search, it may remove the saved plan, from which the keys of providers with for_each are read. So it
// stores those keys in the changes, for the next call.
func (s *Search) Statuses(ctx context.Context, changes []*object.Change) (map[string]provider.Status, error) {
	if err := s.addProviderKeys(ctx, changes); err != nil {
		return nil, err
	}
	asked := map[string]Create{}
	blocks := map[string]map[string]body{}
	statuses := map[string]provider.Status{}
	for i, c := range changes {
		if c.Provider.LacksKey() {
			statuses[c.Address] = provider.Status{Text: "its provider has for_each, and no state says which instance it uses"}
			continue
		}
		asked[blockName(i)] = Create{Change: *c}
		blocks[blockName(i)] = map[string]body{anyKubernetesObject: statusLookup(*c)}
	}
	if len(asked) == 0 {
		return statuses, nil
	}
	found, err := s.planLookups(ctx, lookupFiles(asked, blocks))
	if err != nil && s.Steps.Stop.Cause() != nil {
		return nil, err
	}
	for name, c := range asked {
		wait, _ := provider.WaitOf(c.Type)
		read := found.read[anyKubernetesObject+"."+name]
		switch {
		case len(read) > 0:
			statuses[c.Address] = wait.Status(c.Before, c.After, liveFields(read[0]))
		case strings.HasPrefix(found.errors[name], nullObject): // the data source's error for a missing object
			statuses[c.Address] = wait.Status(c.Before, c.After, nil)
		case step.Forbidden().MatchString(found.errors[name]):
			statuses[c.Address] = provider.Status{Text: found.errors[name]}
		case found.errors[name] != "":
			statuses[c.Address] = provider.Status{Phase: provider.Unanswered, Text: found.errors[name]}
		case err != nil:
			statuses[c.Address] = provider.Status{Phase: provider.Unanswered, Text: err.Error()}
		default:
			statuses[c.Address] = provider.Status{Text: "the plan has not read it"}
		}
	}
	return statuses, nil
}

func statusLookup(c object.Change) body {
	wait, _ := provider.WaitOf(c.Type)
	return body{
		"provider":    encode(c.Provider.Reference()),
		"api_version": encode(wait.APIVersion),
		"kind":        encode(wait.Kind),
		"metadata": encode(map[string]string{
			"name":      address.Literal(c.Before["metadata.0.name"]),
			"namespace": address.Literal(c.Before["metadata.0.namespace"]),
		}),
	}
}

// liveFields returns the fields of the Kubernetes object that the data source kubernetes_resource has read into its
// attribute "object". A state file wraps that attribute as {value, type}.
func liveFields(read object.Attributes) object.Attributes {
	fields := object.Attributes{}
	for path, value := range read {
		if field, inside := strings.CutPrefix(path, "object."); inside {
			fields[strings.TrimPrefix(field, "value.")] = value
		}
	}
	return fields
}

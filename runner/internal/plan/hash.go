package plan

import (
	"cmp"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	tfjson "github.com/hashicorp/terraform-json"

	"github.com/captf/captf-runner/internal/stored/review"
)

// prefix is the version of the hash: what the lines contain and how they are written.
const prefix = "p2:"

// Hash returns the plan hash: "p2:" and the hex SHA-256 of sorted lines.
// There is one line for each resource that is changed, imported or moved (even if
// that is deferred to a later plan), for each changed output, and for each action to invoke. A line
// contains the kind of change, the address, the actions in order, and an HMAC-SHA-256 with key of
// the canonical JSON of what changes. The hash of a plan without changes is that of no lines.
//
// For a resource, the JSON has its provider, deposed key, previous address, import target, the
// values before and after, which of them are unknown or sensitive, and its provisioners as far as
// the plan shows them (constant arguments and the names that other arguments refer to).
//
// The hash does not depend on anything in which two plans for the same changes may differ: order,
// time, version and kind of the runtime, number formatting, reasons, replace paths, relevant
// attributes, and resource identities, which providers derive from the values. It also does not
// cover the configuration of providers, which is part of the inputs hash.
//
// Hash returns an error if key is shorter than [MinKeySize], if p is nil, or if p was decoded
// without UseJSONNumber(true).
func Hash(p *tfjson.Plan, key []byte) (string, error) { return hash(p, key, values) }

// HashChanges is [Hash] with only the ID of an existing object and the values that change, so it holds if
// something else about the object changes meanwhile. A run still accepts it.
func HashChanges(p *tfjson.Plan, key []byte) (string, error) { return hash(p, key, delta) }

// AtCommit returns the "p2:" plan hash of a root module from git. It derives it from a result of [HashChanges] and the
// commit, so that the hash holds only for this commit.
func AtCommit(hash, commit string) string {
	sum := sha256.Sum256([]byte("commit " + commit + " " + hash))
	return prefix + hex.EncodeToString(sum[:])
}

// covering returns the values of a change that a hash covers.
type covering func(*tfjson.Change) map[string]any

func hash(p *tfjson.Plan, key []byte, cover covering) (string, error) {
	if err := checkKey(key); err != nil {
		return "", err
	}
	if p == nil {
		return "", errors.New("plan hash: there is no plan")
	}
	changes, err := content(p, cover)
	if err != nil {
		return "", err
	}
	lines := make([]string, 0, len(changes))
	for _, c := range changes {
		line, err := c.line(key)
		if err != nil {
			return "", fmt.Errorf("plan hash: %s %s: %w", c.kind, c.address, err)
		}
		lines = append(lines, line)
	}
	slices.Sort(lines)
	sum := sha256.Sum256([]byte(strings.Join(lines, "")))
	return prefix + hex.EncodeToString(sum[:]), nil
}

// Changes returns one entry for each change that the plan hash covers, sorted by address, so that two plans can be
// compared. Each has a digest of its values under key. If key is nil the digests are left out, because a sensitive
// value could be guessed from a digest without a key.
func Changes(p *tfjson.Plan, key []byte) ([]review.Change, error) {
	changes, err := content(p, delta)
	all := make([]review.Change, len(changes))
	for i, c := range changes {
		if all[i] = c.shown; key != nil {
			line, errLine := c.line(key)
			all[i].Digest, err = shortDigest(line), cmp.Or(err, errLine)
		}
	}
	slices.SortFunc(all, func(a, b review.Change) int { return strings.Compare(a.Address, b.Address) })
	return all, err
}

// KeyID returns a short digest that tells keys for plan hashes apart, and does not reveal them.
func KeyID(key []byte) string {
	line, _ := change{kind: "key"}.line(key) // cannot fail without content
	return shortDigest(line)
}

func shortDigest(line string) string {
	sum := sha256.Sum256([]byte(line))
	return hex.EncodeToString(sum[:8])
}

// change is the content of one line of the hash.
type change struct {
	kind    string
	address string
	actions tfjson.Actions
	content map[string]any
	shown   review.Change // not part of the hash
}

// line returns the change as one line of JSON, so that no address can imitate another line.
func (c change) line(key []byte) (string, error) {
	content, err := canonical(c.content)
	if err != nil {
		return "", err
	}
	mac := hmac.New(sha256.New, key)
	mac.Write(content)
	line, err := json.Marshal([]any{c.kind, c.address, c.actions, hex.EncodeToString(mac.Sum(nil))})
	return string(line) + "\n", err
}

// content returns all changes of the plan in no particular order.
func content(p *tfjson.Plan, cover covering) ([]change, error) {
	provisioners, err := provisionersOf(p.Config)
	if err != nil {
		return nil, err
	}
	var all []change
	for _, rc := range p.ResourceChanges {
		if changed(rc) {
			all = append(all, resourceContent("resource", rc, provisioners, cover))
		}
	}
	for _, d := range p.DeferredChanges {
		if d != nil && changed(d.ResourceChange) {
			all = append(all, resourceContent("deferred", d.ResourceChange, provisioners, cover))
		}
	}
	for name, c := range p.OutputChanges {
		if c != nil && !c.Actions.NoOp() {
			shown := review.Change{Address: "output." + name, Action: actionOf(&tfjson.ResourceChange{Change: c})}
			all = append(all, change{"output", name, c.Actions, cover(c), shown})
		}
	}
	for _, a := range p.ActionInvocations {
		if a != nil {
			all = append(all, invocationContent(a))
		}
	}
	return all, nil
}

func resourceContent(kind string, rc *tfjson.ResourceChange, provisioners map[string]any, cover covering) change {
	content := cover(rc.Change)
	content["provider"] = providerSource(rc.ProviderName)
	content["deposed"] = rc.DeposedKey
	content["provisioners"] = provisioners[configAddress(rc)]
	if moved(rc) {
		content["from"] = rc.PreviousAddress
	}
	if imported(rc) {
		i := rc.Change.Importing
		content["import"] = map[string]any{"id": i.ID, "unknown": i.Unknown, "identity": i.Identity}
	}
	shown := review.Change{Address: rc.Address, Action: cmp.Or(actionOf(rc), "read")}
	if rc.DeposedKey != "" {
		shown.Address += " (deposed " + rc.DeposedKey + ")"
	}
	return change{kind, rc.Address, rc.Change.Actions, content, shown}
}

func values(c *tfjson.Change) map[string]any {
	return map[string]any{
		"before":           c.Before,
		"after":            c.After,
		"unknown":          prune(c.AfterUnknown),
		"before_sensitive": prune(c.BeforeSensitive),
		"after_sensitive":  prune(c.AfterSensitive),
	}
}

func invocationContent(a *tfjson.ActionInvocation) change {
	content := map[string]any{
		"provider":  providerSource(a.ProviderName),
		"values":    a.ConfigValues,
		"unknown":   prune(a.ConfigUnknown),
		"sensitive": prune(a.ConfigSensitive),
	}
	if t := a.LifecycleActionTrigger; t != nil {
		content["trigger"] = []any{t.TriggeringResourceAddress, t.ActionTriggerEvent, t.ActionTriggerBlockIndex, t.ActionsListIndex}
	}
	return change{"action", a.Address, tfjson.Actions{"invoke"}, content, review.Change{Address: a.Address, Action: "invoke"}}
}

// providerSource removes the host of a default registry. Each runtime has its own default, and puts
// it in front of the same provider.
func providerSource(name string) string {
	for _, host := range []string{"registry.terraform.io/", "registry.opentofu.org/"} {
		if source, ok := strings.CutPrefix(name, host); ok {
			return source
		}
	}
	return name
}

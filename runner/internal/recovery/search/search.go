// Package search looks for the object of a create whose result was lost. It asks the root's own
// providers, so it needs no cloud SDK, and it only reads. What it finds are candidates: package
// recovery decides whether one is the object.
//
// Each way to look is one file with a [way], and one element of ways.
package search

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/runner/internal/preparing/workdir"
	"github.com/captf/captf-runner/runner/internal/recovery/command"
	"github.com/captf/captf-runner/runner/internal/recovery/object"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/internal/step/timeout"
)

// Create is a create whose object is wanted.
type Create struct {
	object.Change        // from a plan that would make the object again
	ID            string // what the provider reported, if the create had ended
}

// Candidate is an object that may be the one of a create.
type Candidate struct {
	ImportID string
	Identity json.RawMessage // imports it in the place of ImportID, if it is set
	// Attributes is nil if the ID was derived from the plan, so that only an import shows whether the object exists.
	Attributes object.Attributes
	// ByProvider is true if a Kubernetes object has the field manager of the provider. ByOthers is true if it has field
	// managers, and only other ones.
	ByProvider, ByOthers bool

	uid string // of a Kubernetes object
}

// Answer is what a way has found.
type Answer struct {
	Candidates []Candidate
	// Complete is true if the object is among the candidates, provided that it exists.
	Complete bool
	// Generated is true if the candidates are all objects with the planned generate_name, whatever their values.
	Generated bool
	// More is true if there are further candidates, which the provider does not name.
	More bool
	// NoProviderKey is true if a lookup was left out, because no block can name the provider.
	NoProviderKey bool
}

// maxCandidates bounds the memory for a create that any object of its type may match.
const maxCandidates = 100

// sieve collects the answer for one create from the objects that a provider returns.
type sieve struct {
	Answer
	create Create
	match  func(object.Attributes) object.Match
}

func newSieve(c Create, complete bool) *sieve {
	return &sieve{Answer: Answer{Complete: complete}, create: c, match: c.Matcher()}
}

// consider adds an object to the candidates unless it contradicts the plan.
func (a *sieve) consider(o object.Attributes, identity json.RawMessage) {
	if provider.IsDefaultGroup(a.create.Type, o) {
		return
	}
	id := a.create.inPlace(o.ID())
	isAnother := a.create.ID != "" && o.ID() != a.create.ID
	isRepeated := slices.ContainsFunc(a.Candidates, func(c Candidate) bool { return c.ImportID == id }) // a list may name an object twice
	if isAnother || isRepeated {
		return
	}
	switch match := a.match(o); {
	case len(match.Differs) > 0:
		// The name or the tags fit. A data source may have changed the other argument since the kill.
		a.Complete = a.Complete && !match.Named
	case len(a.Candidates) == maxCandidates:
		a.More = true
	default:
		a.Candidates = append(a.Candidates, Candidate{ImportID: id, Identity: identity, Attributes: o})
	}
}

// way is one way to find objects.
type way interface {
	// find answers for those creates that it can, by their address, even with an error. The number of commands that it
	// runs must not depend on the number of creates.
	find(ctx context.Context, s *Search, creates []Create) (map[string]Answer, error)
}

// ways are asked in this order, each about the creates that have no answer yet.
var ways = []way{composed{}, generated{}, query{}, dataSource{}, byName{}}

// Search looks for objects with the root in a working directory, after init.
type Search struct {
	Dir     *workdir.Dir
	Steps   *step.Runner
	Runtime command.Runtime
	// Pull returns the stored state.
	Pull func(context.Context) (tfstate.File, error)
	// NotBefore is when a cloud can be expected to show what was being created.
	NotBefore time.Time
	// Types are those of all creates that may be asked about, so that the schema is read only once.
	Types map[string]bool

	schemas map[string]schema // by the source of the provider; nil until they are read
}

// commandTime limits each command. A provider may retry a request for much longer.
const commandTime = 2 * time.Minute

// Find returns the answers by address. A create that no way can look for has none. The error says that
// the run was asked to stop, or that the state could not be read.
func (s *Search) Find(ctx context.Context, creates []Create) (map[string]Answer, error) {
	answers, open := map[string]Answer{}, slices.Clone(creates)
	changes := make([]*object.Change, len(open))
	for i := range open {
		changes[i] = &open[i].Change
	}
	if err := s.addProviderKeys(ctx, changes); err != nil {
		return nil, err
	}
	for _, w := range ways {
		if len(open) == 0 {
			break
		}
		found, err := w.find(ctx, s, open)
		if err != nil && s.Steps.Stop.Cause() != nil {
			return nil, err
		}
		if err != nil {
			s.Steps.Console.Warn("one way to look for what an earlier run was creating has failed", "error", err)
		}
		open = slices.DeleteFunc(open, func(c Create) bool {
			answer, answered := found[c.Address]
			if answered {
				answer.NoProviderKey = answer.NoProviderKey || answers[c.Address].NoProviderKey
				answers[c.Address] = answer
				s.await(ctx, c) // for a derived ID, the import is what looks
			}
			return answered && !found[c.Address].NoProviderKey // an import by name needs no key
		})
	}
	return answers, nil
}

// await returns once the objects of these creates should be visible.
func (s *Search) await(ctx context.Context, creates ...Create) {
	if left := time.Until(s.NotBefore); left > 0 && slices.ContainsFunc(creates, func(c Create) bool { return c.ID == "" }) {
		s.Steps.Console.Info("waiting before the search, because a cloud may not show a new object at once", "for", left.Round(time.Second))
		timeout.Pause(ctx, s.Steps.Stop, left)
	}
}

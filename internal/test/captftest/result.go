// Package captftest parses a runner's result as CAPTF's controller does, with the same limits. It shares no code with
// package result, so that it can check that package's output independently.
package captftest

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"unicode/utf8"
)

// Result has the fields that CAPTF knows, with its types.
type Result struct {
	Version int
	Op      string
	Image   struct {
		Ref             string
		ProvidersMirror bool
	}
	Runtime struct {
		Command []string
		Version string
	}
	Steps   []Step
	Changes struct{ Add, Change, Destroy, Import int }
	Drift   struct {
		OlderCounts
		Detected                        bool
		Create, Update, Replace, Delete int
		Resources                       []string
	}
	Error *struct {
		Kind, Tail string
		Step       *string
		Resources  []string
	}
	Plan struct {
		OlderCounts
		Hash                                                                          string
		Create, Update, Replace, Delete, Outputs, OutputChanges, Import, Move, Forget int
		Truncated                                                                     bool
		Resources                                                                     []string
	}
}

// Step is one process of the runtime.
type Step struct {
	Name    string
	Exit    int
	Seconds float64
}

// OlderCounts are the counts that an older version of CAPTF's controller reads. In them, a replacement counts as one
// add and one destroy.
type OlderCounts struct{ Add, Change, Destroy int }

// ErrInvalid means that CAPTF can read a result, but cannot write it into an object's status.
var ErrInvalid = errors.New("the status would be refused")

// Parse decodes a result. It fails if a field has the wrong type or the version is not 1. It returns [ErrInvalid] if a
// value exceeds a limit of CAPTF's status.
func Parse(doc []byte) (r Result, err error) {
	switch err = json.Unmarshal(doc, &r); {
	case err != nil:
	case r.Version != 1:
		err = fmt.Errorf("version %d", r.Version)
	case len(doc) > 4096 || !r.isValid():
		err = fmt.Errorf("%w: %s", ErrInvalid, doc)
	}
	return r, err
}

func (r Result) isValid() bool {
	p, d := r.Plan, r.Drift
	counts := []int{p.Add, p.Change, p.Destroy, p.Create, p.Update, p.Replace, p.Delete, d.Add, d.Change, d.Destroy, d.Create, d.Update, d.Replace, d.Delete}
	isBadStep := func(s Step) bool { return s.Name == "" || !fits(64, s.Name) || s.Seconds < 0 }
	return slices.Min(counts) >= 0 && r.hasValidError() &&
		len(r.Steps) <= 16 && !slices.ContainsFunc(r.Steps, isBadStep) &&
		fits(64, r.Runtime.Version) && fits(512, r.Image.Ref) && fits(128, p.Hash) &&
		len(p.Resources) <= 50 && fits(600, p.Resources...) &&
		len(d.Resources) <= 20 && fits(512, d.Resources...)
}

func (r Result) hasValidError() bool {
	e := r.Error
	if e == nil {
		return true
	}
	hasValidStep := e.Step == nil || (*e.Step != "" && fits(64, *e.Step))
	isTooLong := func(text string) bool { return len(text) > 512 }
	return slices.Contains([]string{"image-layout", "step", "interrupted", "blocked", "plan-changed"}, e.Kind) && hasValidStep &&
		!isTooLong(e.Tail) && len(e.Resources) <= 10 && !slices.ContainsFunc(e.Resources, isTooLong)
}

func fits(characters int, texts ...string) bool {
	return !slices.ContainsFunc(texts, func(text string) bool { return utf8.RuneCountInString(text) > characters })
}

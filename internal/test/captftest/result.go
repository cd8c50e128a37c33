// Package captftest reads a result by the contract of CAPTF's controller. It shares no code with
// package result, whose output it judges.
package captftest

import (
	"encoding/json"
	"fmt"
	"slices"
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
	Steps []struct {
		Name    string
		Exit    int
		Seconds float64
	}
	Changes struct{ Add, Change, Destroy, Import int }
	Drift   struct {
		Detected                        bool
		Create, Update, Replace, Delete int
		Resources                       []string
	}
	Error struct {
		Kind, Step, Tail string
		Resources        []string
	}
	Plan struct {
		Hash                                                                 string
		Create, Update, Replace, Delete, OutputChanges, Import, Move, Forget int
		Truncated                                                            bool
		Resources                                                            []string
	}
}

// Parse fails for a field of another type, another version, or anything beyond its limit.
func Parse(doc []byte) (r Result, err error) {
	switch err = json.Unmarshal(doc, &r); {
	case err != nil:
	case r.Version != 1:
		err = fmt.Errorf("version %d", r.Version)
	case len(doc) > 4096, len(r.Plan.Resources) > 50, len(r.Drift.Resources) > 20, len(r.Error.Resources) > 10,
		slices.ContainsFunc(r.Error.Resources, func(s string) bool { return len(s) > 512 }):
		err = fmt.Errorf("beyond a limit: %s", doc)
	}
	return r, err
}

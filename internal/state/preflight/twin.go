package preflight

import (
	"bytes"
	"compress/gzip"
	"context"
	"fmt"
	"io"
	"maps"
	"slices"

	"k8s.io/apimachinery/pkg/labels"

	"github.com/captf/captf-runner/internal/kube/secret"
	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
)

// A state's twin is another state in the namespace that manages some of the same objects. Renaming a stack causes that
// for a while, after the state was pushed to the new name and before it is forgotten under the old one.

// StoredState identifies a state that is stored in the namespace.
type StoredState struct {
	Suffix string
	Object naming.Object // the stack that the state belongs to, according to its labels
	Serial uint64
}

// Names returns the state's name for a sentence, and the words that select it in a command.
func (s StoredState) Names() (name, target string) {
	if naming.Suffix(s.Object) != s.Suffix {
		return "the suffix " + s.Suffix, "--suffix " + s.Suffix
	}
	return StackName(s.Object), StackName(s.Object)
}

// Twin is a state that shares an object with another.
type Twin struct {
	StoredState
	// Shared is the address of the first object that both states have.
	Shared string
}

// FindTwin returns another state with the same lineage that shares an object with the state of this suffix, or nil if there
// is none. States that cannot be parsed are ignored. The error is only for a failed request to the API server.
func FindTwin(ctx context.Context, each secret.Each, suffix string) (*Twin, error) {
	own, err := read(ctx, each, suffix)
	if err != nil || len(own.Instances) == 0 {
		return nil, err
	}
	others, err := OthersOfLineage(ctx, each, own.Lineage, suffix)
	if err != nil {
		return nil, err
	}
	for _, other := range others {
		theirs, err := read(ctx, each, other.Suffix)
		if err != nil {
			return nil, err
		}
		if shared := sharedObject(own, theirs); shared != "" {
			return &Twin{other, shared}, nil
		}
	}
	return nil, nil
}

// OthersOfLineage returns the states that have this lineage, and not this suffix.
func OthersOfLineage(ctx context.Context, each secret.Each, lineage, suffix string) (others []StoredState, _ error) {
	err := each(ctx, naming.LabelState+"=true,"+naming.LabelManaged+"=true", func(s *secret.Secret) {
		if other, has := withLineage(s, lineage); has && other.Suffix != suffix {
			others = append(others, other)
		}
	})
	if err != nil {
		return nil, fmt.Errorf("look for other states of this lineage: %w", err)
	}
	return others, nil
}

// withLineage reports whether s is the first Secret of a state with this lineage, and describes that state. The first
// Secret is enough, because the lineage is at the start of a state.
func withLineage(s *secret.Secret, lineage string) (StoredState, bool) {
	suffix := s.Labels[naming.LabelStateSuffix]
	if s.Name != naming.StateSecret(suffix, 0) {
		return StoredState{}, false
	}
	plain, err := gzip.NewReader(bytes.NewReader(s.Data[state.DataKey]))
	if err != nil {
		return StoredState{}, false // the state is damaged, or the Secret only points to another backend
	}
	header := tfstate.ReadHeader(plain)
	return StoredState{Suffix: suffix, Object: history.OwnerOf(s.ObjectMeta), Serial: header.Serial}, header.Lineage == lineage
}

// sharedObject returns the first address at which two states have the same ID, or "". For a type without IDs, such as
// kubernetes_manifest, the same address is enough.
func sharedObject(one, other tfstate.File) string {
	for _, at := range slices.Sorted(maps.Keys(one.Instances)) {
		isInOther := func(i tfstate.Instance) bool { return other.Has(at, i.ID) }
		if slices.ContainsFunc(one.Instances[at], isInOther) {
			return at
		}
	}
	return ""
}

// read reads and parses the state with this suffix. It returns a file without instances, and no error, if the state is
// missing, damaged, encrypted or in another backend.
func read(ctx context.Context, each secret.Each, suffix string) (tfstate.File, error) {
	source := state.Source{Suffix: suffix}
	err := each(ctx, labels.Set(naming.StateSelector(suffix)).String(), func(s *secret.Secret) {
		source.Chunks = append(source.Chunks, state.Chunk{Name: s.Name, Data: s.Data[state.DataKey]})
	})
	if err != nil {
		return tfstate.File{}, fmt.Errorf("read the state with the suffix %s: %w", suffix, err)
	}
	plain, err := source.Open()
	if err != nil {
		return tfstate.File{}, nil
	}
	text, _ := io.ReadAll(plain) // after an error the text is truncated, so Parse finds no instances
	file, _ := tfstate.Parse(text)
	return file, nil
}

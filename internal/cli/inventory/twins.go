package inventory

import (
	"bytes"
	"compress/gzip"
	"context"
	"fmt"
	"io"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/internal/stored/history/store"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
	"github.com/captf/captf-runner/runner/state/chunks"
)

// Stored is a state of the namespace.
type Stored struct {
	Suffix string
	Object naming.Object // according to its labels
	Serial uint64
}

// Names returns the state's name for a sentence, and the words that select it in a command.
func (s Stored) Names() (name, target string) {
	if naming.Suffix(s.Object) != s.Suffix {
		return "the suffix " + s.Suffix, "--suffix " + s.Suffix
	}
	return Name(s.Object), Name(s.Object)
}

// statesPerPage is how many Secrets, of up to 1 MiB each, are in memory at once.
const statesPerPage = 32

// OthersOfLineage returns the states that have this lineage, and not this suffix.
func OthersOfLineage(ctx context.Context, secrets store.Secrets, lineage, suffix string) (others []Stored, err error) {
	opts := metav1.ListOptions{LabelSelector: naming.LabelState + "=true," + naming.LabelManaged + "=true", Limit: statesPerPage}
	for {
		page, err := secrets.List(ctx, opts)
		if err != nil {
			return nil, fmt.Errorf("look for other states of this lineage: %w", err)
		}
		for _, secret := range page.Items {
			if other, has := withLineage(secret, lineage); has && other.Suffix != suffix {
				others = append(others, other)
			}
		}
		if page.Continue == "" {
			return others, nil
		}
		opts.Continue = page.Continue
	}
}

// withLineage reads only the start of a state, which is in its first Secret.
func withLineage(secret corev1.Secret, lineage string) (Stored, bool) {
	suffix := secret.Labels[naming.LabelStateSuffix]
	if secret.Name != naming.StateSecret(suffix, 0) {
		return Stored{}, false
	}
	plain, err := gzip.NewReader(bytes.NewReader(secret.Data[state.DataKey]))
	if err != nil {
		return Stored{}, false // a pointer, or a damaged state
	}
	header := tfstate.ReadHeader(plain)
	return Stored{Suffix: suffix, Object: store.OwnerOf(secret.ObjectMeta), Serial: header.Serial}, header.Lineage == lineage
}

// TwinWarning returns "" unless a destroy of the stack would take an object of another one, as between the push and
// the forget of a rename. A state that cannot be read has no twin. The error is that of the API server.
func (n Namespace) TwinWarning(ctx context.Context, o naming.Object) (string, error) {
	own, err := n.readState(ctx, naming.Suffix(o))
	if err != nil || len(own.Instances) == 0 {
		return "", err
	}
	others, err := OthersOfLineage(ctx, n.Client.CoreV1().Secrets(n.Name), own.Lineage, naming.Suffix(o))
	if err != nil {
		return "", err
	}
	for _, other := range others {
		theirs, err := n.readState(ctx, other.Suffix)
		if err != nil {
			return "", err
		}
		if shared := sharedObject(own, theirs); shared != "" {
			name, target := other.Names()
			return fmt.Sprintf("%[1]s and %[2]s both manage %[3]s, so a destroy of one takes the objects of the other: "+
				"forget the one that is no longer used, with `%[4]s state forget %[1]s -n %[5]s` or `%[4]s state forget %[6]s -n %[5]s`; "+
				"if both are in use, remove the shared resources from one with state rm",
				Name(o), name, shared, n.Captf, n.Name, target), nil
		}
	}
	return "", nil
}

// sharedObject returns the first address at which two states have the same ID, or "". For a type without IDs, such
// as kubernetes_manifest, the address has to do.
func sharedObject(one, other tfstate.File) string {
	for _, at := range slices.Sorted(maps.Keys(one.Instances)) {
		isInOther := func(i tfstate.Instance) bool { return other.Has(at, i.ID) }
		if slices.ContainsFunc(one.Instances[at], isInOther) {
			return at
		}
	}
	return ""
}

// readState returns a file without instances if the state is missing, damaged, encrypted or in another backend.
func (n Namespace) readState(ctx context.Context, suffix string) (tfstate.File, error) {
	list, err := n.Client.CoreV1().Secrets(n.Name).List(ctx, metav1.ListOptions{LabelSelector: labels.Set(naming.StateSelector(suffix)).String()})
	if err != nil {
		return tfstate.File{}, fmt.Errorf("read the state with the suffix %s: %w", suffix, err)
	}
	source := (&chunks.Set{Found: list.Items}).Source(false)
	source.Suffix = suffix
	plain, err := source.Open()
	if err != nil {
		return tfstate.File{}, nil
	}
	text, _ := io.ReadAll(plain) // Parse finds nothing in a part of a state
	file, _ := tfstate.Parse(text)
	return file, nil
}

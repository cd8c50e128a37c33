package copies

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/captf/captf-runner/internal/kube/secret"
	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
)

// memory has the backups of one state. e2e/relay has a real quota.
type memory map[string]secret.Secret

func (m memory) Get(_ context.Context, name string) (*secret.Secret, error) {
	if found, ok := m[name]; ok {
		return &found, nil
	}
	return nil, apierrors.NewNotFound(schema.GroupResource{}, name)
}

func (m memory) List(context.Context, string) ([]secret.Secret, error) {
	return slices.Collect(maps.Values(m)), nil
}

func (m memory) Create(_ context.Context, s *secret.Secret) error {
	m[s.Name] = *s
	return nil
}

func (m memory) Annotate(context.Context, string, string, string) error { return nil }

func (m memory) Delete(_ context.Context, name string, _ metav1.DeleteOptions) error {
	delete(m, name)
	return nil
}

// A letter is a backup of that lineage, oldest first. Only a capital one has resources.
func TestThin(t *testing.T) {
	object := naming.Object{Kind: naming.Cluster, Namespace: "n", Name: "c", Cluster: "c"}
	for backups, want := range map[string]string{"AA": "AA", "AAAAA": "---AA", "AAaaa": "-A-aa", "AABBB": "-A-BB", "Aaabb": "A-abb", "aBBB": "--BB"} {
		stored := memory{}
		store := Store{Secrets: stored}
		for serial, letter := range strings.Split(backups, "") {
			lineage, resources := strings.ToLower(letter), ""
			if lineage != letter {
				resources = `{"mode": "managed", "type": "t", "name": "n", "instances": [{}]}`
			}
			data := tfstate.Compress(fmt.Appendf(nil, `{"version": 4, "serial": %d, "lineage": %q, "resources": [%s]}`, serial, lineage, resources))
			source := state.Source{Suffix: suffix, Chunks: []state.Chunk{{Name: naming.StateSecret(suffix, 0), Data: data}}}
			if _, _, err := store.Take(t.Context(), State{Object: object, Source: source}); err != nil {
				t.Fatal(err)
			}
		}
		_, err := store.Thin(t.Context(), suffix)
		got := []byte(backups)
		for serial := range got {
			if _, isKept := stored[naming.BackupSecret(suffix, uint64(serial), 0)]; !isKept {
				got[serial] = '-'
			}
		}
		if string(got) != want || err != nil {
			t.Errorf("%s: %s, want %s: %v", backups, got, want, err)
		}
	}
}

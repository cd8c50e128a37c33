package copies

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/captf/captf-runner/internal/kube/secret"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
)

const suffix = "0123456789abcdef-m"

func part(n int, digest, parts string) secret.Secret {
	return secret.Secret{
		Name: naming.BackupSecret(suffix, 7, n), Annotations: map[string]string{naming.AnnotationDigest: digest, naming.AnnotationParts: parts}}
}

func TestComplete(t *testing.T) {
	tests := map[string]struct {
		secrets []secret.Secret
		want    bool
	}{
		"one":               {[]secret.Secret{part(0, "a", "1")}, true},
		"out of order":      {[]secret.Secret{part(2, "a", "3"), part(0, "a", "3"), part(1, "a", "3")}, true},
		"no base":           {[]secret.Secret{part(1, "a", "2")}, false},
		"no last":           {[]secret.Secret{part(0, "a", "2")}, false},
		"a gap":             {[]secret.Secret{part(0, "a", "3"), part(2, "a", "3")}, false},
		"one too many":      {[]secret.Secret{part(0, "a", "1"), part(1, "a", "1")}, false},
		"of two states":     {[]secret.Secret{part(0, "a", "2"), part(1, "b", "2")}, false},
		"cut in two ways":   {[]secret.Secret{part(0, "a", "2"), part(1, "a", "3")}, false},
		"a part of another": {[]secret.Secret{part(1, "b", "2"), part(0, "a", "1")}, true},
		"says no number":    {[]secret.Secret{part(0, "a", "")}, false},
		"a negative one":    {[]secret.Secret{part(0, "a", "-1")}, false},
		"gap in the count":  {[]secret.Secret{part(0, "a", "2"), part(2, "a", "2")}, false},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			got := sets(suffix, tt.secrets)
			if len(got) != 1 || got[0].Complete() != tt.want {
				t.Errorf("got %+v, want one that is complete: %v", got, tt.want)
			}
		})
	}
}

func TestCheckLineage(t *testing.T) {
	set := Set{Name: "copy", Lineage: "a"}
	tests := map[string]struct {
		current *state.Summary
		asked   string
		refused bool
	}{
		"nothing there":      {nil, "", false},
		"same":               {&state.Summary{Lineage: "a"}, "", false},
		"other":              {&state.Summary{Lineage: "b"}, "", true},
		"asked for":          {&state.Summary{Lineage: "b"}, "a", false},
		"asked for another":  {&state.Summary{Lineage: "b"}, "b", true},
		"state without any":  {&state.Summary{}, "", true},
		"asked for the same": {&state.Summary{Lineage: "a"}, "a", false},
		"of what is there":   {&state.Summary{Lineage: "a"}, "c", true},
		"of nothing there":   {nil, "c", true},
	}
	for name, tt := range tests {
		if err := set.CheckLineage(tt.current, tt.asked); errors.Is(err, ErrLineage) != tt.refused {
			t.Errorf("%s: got %v, want it refused: %v", name, err, tt.refused)
		}
	}
}

func TestLastBackupOfEachForgottenStateStays(t *testing.T) {
	var all []Set
	for _, name := range []string{"c3", "c2", "c1", "b2", "b1", "a2", "a1"} {
		all = append(all, Set{Name: name, Origin: Backup, Lineage: name[:1], Forgotten: name[0] != 'c', Parts: 1, there: []int{0}})
	}
	var gone []string
	for _, set := range surplus(all, 2, time.Now()) {
		gone = append(gone, set.Name)
	}
	if want := []string{"c1", "b1", "a1"}; !slices.Equal(gone, want) {
		t.Errorf("it removes %v, want %v", gone, want)
	}
}

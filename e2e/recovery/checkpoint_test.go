//go:build matrix

package recovery

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

func TestCheckpointsByDefault(t *testing.T) {
	for name, tt := range map[string]struct {
		root  string
		flags []string
		want  result.Checkpoint
	}{
		"a provider that creates objects": {root: configMaps("named", 1, "name", "a", ""), want: result.CheckpointOn},
		"turned off":                      {root: configMaps("named", 1, "name", "a", ""), flags: []string{"--checkpoint=false"}},
		"only the state":                  {root: `resource "random_password" "p" { length = 20 }`},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t, tools.Default(t, "terraform").Runtime, tt.root)
			s.Env = slices.DeleteFunc(s.Env, func(pair string) bool { return pair == harness.NoCheckpoints })
			if !strings.Contains(tt.root, "kubernetes") {
				s.Write(t, "site.tf", "")
			}
			if o := s.Must(t, 0, "apply", tt.flags...); o.Result.Checkpoint != tt.want {
				t.Errorf("checkpoint = %q, want %q", o.Result.Checkpoint, tt.want)
			}
		})
	}
}

// The slow resources at the end show that the state is still saved more often than every 20 s.
func TestLargePlanSavesEveryFewSeconds(t *testing.T) {
	for _, release := range tools.Sample(t, tools.CurrentReleases(t)) {
		if release.String() == "terraform-1.5.7" {
			continue
		}
		t.Run(release.String(), func(t *testing.T) {
			t.Parallel()
			s := newSite(t, release.Runtime, `
resource "terraform_data" "many" { count = 500 }
resource "time_sleep" "wait" {
  create_duration = "4s"
  depends_on      = [terraform_data.many]
}`)
			s.Write(t, "site.tf", "")
			s.killAt(t, "time_sleep.wait", "--checkpoint")
			if state := harness.ParseState(t, s.kube.State(t)); len(state.Addresses()) != 2 || state.Serial > 20 {
				t.Errorf("%v are saved, in %d writes", state.Addresses(), state.Serial)
			}
		})
	}
}

func TestLargePlanIsAppliedOnce(t *testing.T) {
	harness.EitherOnKubernetes(t, func(t *testing.T, f *harness.Fixture, k *harness.Kubernetes) {
		for i, flags := range [][]string{{"--checkpoint"}, {"--checkpoint", "--guard-deletes"}} {
			f.Write(t, "main.tf", fmt.Sprintf("variable \"files\" {}\nresource \"terraform_data\" \"many\" { count = %d }", 500*(i+1)))
			o := f.Must(t, 0, "apply", flags...)
			if serial := harness.ParseState(t, k.State(t)).Serial; serial > 20 || !strings.Contains(o.Stdout, "500 added, 0 changed, 0 destroyed") || strings.Contains(o.Stdout, "Error") {
				t.Errorf("%v: %d writes\n%s", flags, serial, o)
			}
		}
	})
}

// Each save raises the serial. The first apply makes the state large, and the second one finds it so.
func TestALargeStateIsSavedLessOften(t *testing.T) {
	t.Parallel()
	s := newSite(t, tools.Default(t, "tofu").Runtime, `
variable "round" {}
resource "terraform_data" "a" {
  count            = 60
  triggers_replace = [for i in range(120) : base64sha512("${var.round} ${count.index} ${i}")]
}`)
	s.Write(t, "site.tf", "")
	s.Must(t, 0, "apply", "--checkpoint", "--var", "round=1", "--guard-deletes")
	o := s.Must(t, 0, "apply", "--checkpoint", "--var", "round=2")
	if saves := harness.ParseState(t, s.kube.State(t)).Serial; saves > 20 || o.Result.Checkpoint != result.CheckpointOn {
		t.Errorf("%d saves\n%s", saves, o)
	}
}

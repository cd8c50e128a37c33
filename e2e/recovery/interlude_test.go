//go:build matrix

package recovery

import (
	"bytes"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

const interludeRoot = `
terraform {
  required_providers {
    probe = { source = "example.test/captf/probe" }
  }
}
variable "files" {}
variable "release" {}
variable "other" { default = "first" }
resource "terraform_data" "other" { input = var.other }
`

// gatedSetup has a provisioner that waits at the point in-setup, as the test provider does at its own points.
const gatedSetup = `
resource "terraform_data" "setup" {
  triggers_replace = var.release
  provisioner "local-exec" {
    command = "gate=$PROBE_GATES/in-setup; while [ -e $gate ]; do touch $gate.reached; sleep 0.1; done"
  }
}
`

// secondApply is a root that a second release changes, and the points of the test provider at which that is killed.
type secondApply struct{ root, points string }

func secondApplies() map[string]secondApply {
	file := func(name, suffix, more string) string {
		return fmt.Sprintf("resource \"probe_file\" %[1]q {\npath = \"${var.files}/%[1]s%s\"\n%s\n}\n", name, suffix, more)
	}
	const updated, renamed = "content = var.release", "-${var.release}"
	all := map[string]secondApply{
		"update":       {file("a", "", updated), "before-update-a after-update-a"},
		"delete first": {file("a", renamed, ""), "before-delete-a-one after-delete-a-one after-create-a-two"},
		"create first": {
			file("a", renamed, "lifecycle { create_before_destroy = true }"), "after-create-a-two before-delete-a-one",
		},
		"provisioner": {gatedSetup + file("a", "", "lifecycle { replace_triggered_by = [terraform_data.setup] }"), "in-setup"},
	}
	for kind, trigger := range map[string]struct{ root, reference, points string }{
		"logical":   {`resource "terraform_data" "t" { input = var.release }` + "\n", "terraform_data.t", ""},
		"updated":   {file("t", "", updated), "probe_file.t", "before-update-t"},
		"attribute": {file("t", "", updated), "probe_file.t.content", "after-update-t"},
		"replaced":  {file("t", renamed, ""), "probe_file.t.id", ""},
	} {
		resource := strings.Join(strings.Split(trigger.reference, ".")[:2], ".")
		root := trigger.root + file("between", "", updated+"\ndepends_on = ["+resource+"]")
		meta := "depends_on = [probe_file.between]\nlifecycle {\nreplace_triggered_by = [" + trigger.reference + "]\n"
		all[kind+" trigger, delete first"] = secondApply{root + file("a", "", meta+"}"), "before-delete-a before-update-between"}
		all[kind+" trigger, create first"] = secondApply{
			root + "resource \"terraform_data\" \"pool\" {\n" + meta + "create_before_destroy = true\n}\n}\n",
			"before-update-between " + trigger.points,
		}
	}
	return all
}

// interludes has what people do between a kill and the next apply, with the variables of that apply.
var interludes = map[string][]string{
	"nothing": secondRelease, "refresh": secondRelease, "by hand": secondRelease, "release": secondRelease,
	"revert":       {"--var", "release=one"},
	"other change": {"--var", "release=two", "--var", "other=second"},
}

var secondRelease = []string{"--var", "release=two"}

// questions has the reason for each case in which the runner asks, by its name.
var questions = map[string]string{
	"provisioner/in-setup/by hand": "nothing shows whether the apply by hand has run the provisioner",
}

var quickInterludes = []string{
	"updated trigger, delete first/before-delete-a/by hand", "updated trigger, create first/before-update-t/revert",
}

func TestRetryDeletesNoMoreThanTheBareRuntime(t *testing.T) {
	t.Parallel()
	for shape, apply := range secondApplies() {
		for point := range strings.FieldsSeq(apply.points) {
			for interlude := range interludes {
				name := shape + "/" + point + "/" + interlude
				isNeedless := interlude == "release" && shape != "provisioner"
				if isNeedless || (testing.Short() && !slices.Contains(quickInterludes, name)) {
					continue
				}
				t.Run(name, func(t *testing.T) {
					t.Parallel()
					harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
						judgeRetry(t, killSecondApply(t, runtime, apply.root, point), point, interlude, questions[name])
					})
				})
			}
		}
	}
}

func killSecondApply(t *testing.T, runtime tools.Runtime, root, point string) *site {
	f, k := harness.ClusterFixture(t, runtime)
	f.Write(t, "main.tf", interludeRoot+root)
	f.Must(t, 0, "apply", "--var", "release=one")
	reached, open := f.Hold(t, point)
	defer open()
	l := f.Start(t, "apply", append(secondRelease, "--checkpoint")...)
	reached(l)
	l.Await(t, "the journal is at rest", func() bool {
		runs := k.Journal(t).Runs
		if point == "in-setup" && len(runs) == 1 && runs[0].Trusted.Serial != tfstate.ReadHeader(bytes.NewReader(k.State(t))).Serial {
			return false
		}
		isOnlyAnUpdate := strings.HasSuffix(point, "update-a")
		return isOnlyAnUpdate || (len(runs) == 1 && !runs[0].Busy && time.Since(runs[0].LastWrite) > 300*time.Millisecond)
	})
	l.KillPod(t)
	return &site{f, k}
}

// ending is what has become of a killed apply.
type ending struct {
	deletes map[string]int    // by address
	files   map[string]string // their contents, by path
	isRight bool              // the state has just those files, and no replacement is lost
}

var deleted = regexp.MustCompile(`(\w+\.\w+)[^:\n]*: Destroying`)

func (s *site) ending(t *testing.T, log string, state []byte, isReverted bool) ending {
	e := ending{deletes: map[string]int{}, files: map[string]string{}}
	for _, m := range deleted.FindAllStringSubmatch(log, -1) {
		e.deletes[m[1]]++
	}
	stored, _ := tfstate.Parse(state)
	e.isRight = isReverted || !stored.Has("terraform_data.pool", "") || e.deletes["terraform_data.pool"] == 1
	paths, err := filepath.Glob(filepath.Join(s.Files, "*"))
	must(t, err)
	e.isRight = e.isRight && len(paths) == strings.Count(string(state), `"path":`)
	for _, path := range paths {
		text, err := os.ReadFile(path)
		must(t, err)
		e.files[path] = string(text)
		e.isRight = e.isRight && strings.Contains(string(state), `"`+path+`"`)
	}
	return e
}

// bareEnding goes on with the runtime alone, on a copy of the state, and then puts the files back.
func (s *site) bareEnding(t *testing.T, interlude string) ending {
	kept := t.TempDir()
	must(t, os.CopyFS(kept, os.DirFS(s.Files)))
	b := checkOut(t, s.Fixture, "terraform.tfstate", string(s.kube.State(t)))
	flags := append([]string{"-auto-approve"}, interludes[interlude]...)
	if interlude == "refresh" {
		b.run(t, "apply", append(flags, "-refresh-only")...)
	}
	log := b.run(t, "apply", flags...)
	state, err := os.ReadFile(filepath.Join(b.dir, "terraform.tfstate"))
	must(t, err)
	e := s.ending(t, log, state, interlude == "revert")
	must(t, os.RemoveAll(s.Files))
	must(t, os.CopyFS(s.Files, os.DirFS(kept)))
	return e
}

func judgeRetry(t *testing.T, s *site, point, interlude, question string) {
	theirs, flags, log := s.bareEnding(t, interlude), interludes[interlude], ""
	switch interlude {
	case "refresh":
		s.Must(t, 0, "refresh", s.nextJob(t, flags...)...)
	case "release":
		s.kube.Release(t, s.kube.Holder(t))
	case "by hand":
		log = s.finishByHand(t, flags...)
	}
	flags = append(flags, "--keep-asking", "--checkpoint")
	if file, isCreate := strings.CutPrefix(point, "after-create-"); isCreate && interlude != "by hand" {
		log += s.answerAboutFile(t, filepath.Join(s.Files, file), interlude == "revert", flags)
	}
	o := s.Run(t, "apply", s.nextJob(t, flags...)...)
	ours := s.ending(t, log+o.Stdout, s.kube.State(t), interlude == "revert")
	for at, n := range ours.deletes {
		if theirs.isRight && n > theirs.deletes[at] {
			t.Errorf("%s is deleted %d times, and by the bare runtime %d times\n%s", at, n, theirs.deletes[at], o)
		}
	}
	// A revert creates a file at the path of the deposed one, and any runtime then deletes that.
	deletesDeposed := max(theirs.deletes["probe_file.a"], theirs.deletes["probe_file.t"]) == 2
	isRuntimesLoss := interlude == "revert" && deletesDeposed && maps.Equal(ours.files, theirs.files)
	switch {
	case question != "":
		if o.Code != result.ExitPerson {
			t.Errorf("want a question, because %s\n%s", question, o)
		}
	case o.Code != 0:
		t.Errorf("the bare runtime finishes, and no reason for a question is listed\n%s", o)
	case theirs.isRight && !(ours.isRight && maps.Equal(ours.files, theirs.files)):
		t.Errorf("the runner ends with %+v, and the bare runtime with %+v\n%s", ours, theirs, o)
	case !ours.isRight && !isRuntimesLoss && !namesLoss.MatchString(o.Stderr):
		t.Errorf("the runner ends with %+v, and says nothing\n%s", ours, o)
	}
	t.Logf("ends right: bare %t, runner %t", theirs.isRight, ours.isRight)
}

var namesLoss = regexp.MustCompile(`give --replace|outside the state`)

// answerAboutFile does what a person has to after a kill in a create of the test provider, which gives no receipts.
// It returns the output of the runs that have asked.
func (s *site) answerAboutFile(t *testing.T, path string, isReverted bool, flags []string) (log string) {
	asked := s.Must(t, result.ExitPerson, "apply", s.nextJob(t, flags...)...)
	log = asked.Stdout
	harness.RecoverAsTold(t, asked.Stderr, "--kubeconfig", s.kube.Kubeconfig, "--import", "probe_file.a="+path)
	if isReverted {
		asked = s.Must(t, result.ExitPerson, "apply", flags...)
		log += asked.Stdout
		harness.CheckText(t, asked.Result.Error.Tail, []string{"until the root has its value"})
		must(t, os.Remove(path))
		harness.RecoverAsTold(t, asked.Stderr, "--kubeconfig", s.kube.Kubeconfig, "--dismiss", "probe_file.a")
	}
	return log
}

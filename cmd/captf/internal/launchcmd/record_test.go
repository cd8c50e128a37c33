//go:build integration

package launchcmd

import (
	"context"
	"strings"
	"testing"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/stored/journal"
	"github.com/captf/captf-runner/internal/test/jobtest"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
)

// applies runs an apply of tc/prod with these flags to this end.
func (t *terminal) applies(flags string, end jobtest.End) {
	t.Helper()
	t.must(0, strings.Fields("apply tc/prod --detach "+flags)...)
	t.run("attach", t.end(end))
	time.Sleep(time.Second) // Jobs are ordered by the second
	t.clear()
}

// appliesElsewhere is an apply by a program that uses the library.
func (t *terminal) appliesElsewhere(template launch.Template) {
	t.Helper()
	launcher := &launch.Launcher{Clients: launch.NewClients(t.client, t.namespace)}
	if _, err := launcher.Pass(t.Context(), plainObject{t.object, template}); err != nil {
		t.Fatal(err)
	}
	t.must(0, "attach", t.end(jobtest.Succeeded))
	time.Sleep(time.Second)
}

func (t *terminal) removesJob(name string) {
	t.Helper()
	background := metav1.DeleteOptions{PropagationPolicy: new(metav1.DeletePropagationBackground)}
	if err := t.client.BatchV1().Jobs(t.namespace).Delete(t.Context(), name, background); err != nil {
		t.Fatal(err)
	}
}

// A released launcher keeps no root of a killed apply, so only the journal shows that there was one.
func TestRecoverDoesNotGuess(t *testing.T) {
	t.Parallel()
	term := setUp(t)
	term.applies("--image one --root /root", jobtest.Succeeded)
	term.must(0, "recover", "tc/prod")
	term.says(term.err, "nothing to recover")
	killed := journal.Run{ID: "killed", Entries: []journal.Entry{{Address: "vm.a", Status: journal.Created, ID: "i-1"}}}
	_, err := term.client.CoreV1().Secrets(term.namespace).Create(t.Context(), &corev1.Secret{
		Name: naming.JournalSecret(naming.Suffix(term.object)),
		Data: map[string][]byte{journal.DataKey: journal.Encode(journal.Journal{Runs: []journal.Run{killed}})},
	}, metav1.CreateOptions{})
	if err != nil {
		t.Fatal(err)
	}
	term.must(2, "recover", "tc/prod", "--dry-run")
	term.says(term.err, "its root is not recorded")
	term.must(0, "recover", "tc/prod", "--root", "/other", "--dry-run")
}

// An apply by hand makes a controller's record outdated, but does not replace it.
func TestPolicyOfAControllerOutlastsAnApplyByHand(t *testing.T) {
	t.Parallel()
	term := setUp(t)
	term.appliesElsewhere(launch.Template{Image: "one", RunnerImage: "one", Policy: "/check", KeepApplied: true})
	term.must(0, "apply", "tc/prod", "--dry-run")
	term.says(term.out, "--policy=/check")
	term.applies("--image two", jobtest.Succeeded)
	term.must(0, "apply", "tc/prod", "--image", "two", "--dry-run")
	term.says(term.out, "--policy=/check")
	term.says(term.err, "as in an earlier apply: --policy /check")
}

// plainObject is no launch.Completer.
type plainObject struct {
	id       naming.Object
	template launch.Template
}

func (o plainObject) Identity() naming.Object         { return o.id }
func (plainObject) Reference() corev1.ObjectReference { return corev1.ObjectReference{} }
func (plainObject) Desired() launch.Desired           { return launch.Desired{Op: naming.Apply, Tick: "other"} }
func (o plainObject) Template() launch.Template       { return o.template }

func (plainObject) Files(context.Context) (map[string][]byte, error) { return launch.Root{}.Files() }

func TestDestroyDoesNotGuess(t *testing.T) {
	unfinished := jobtest.Unfinished
	killed := jobtest.End{Code: 137, Condition: batchv1.JobReasonBackoffLimitExceeded, Serial: 2}
	for name, test := range map[string]struct {
		before func(*terminal)
		code   int
		says   string
	}{
		"a variable from the environment": {func(t *terminal) { t.applies("--image one --pass-env TF_VAR_region", jobtest.Succeeded) }, 2, "a value for region"},
		"an apply without a result":       {func(t *terminal) { t.applies("--image one --var region=eu", jobtest.End{Serial: 1}) }, 2, "a value for region"},
		"an unknown commit":               {func(t *terminal) { t.applies("--image one --root git::https://example.com/a.git", jobtest.Succeeded) }, 2, "commit"},
		"a targeted apply": {func(t *terminal) {
			t.applies("--image one --var region=eu", jobtest.Succeeded)
			t.applies("--var region=us --target a.b", jobtest.Succeeded)
		}, 0, "image one, root, variables"},
		"a targeted apply of another module": {func(t *terminal) {
			t.applies("--image one", jobtest.Succeeded)
			t.applies("--image two --target a.b", jobtest.Succeeded)
			t.applies("--image one --target a.c", unfinished)
		}, 2, "an apply with --target had another root"},
		"an unfinished apply that keeps no record": {func(t *terminal) {
			t.applies("--image one", jobtest.Succeeded)
			t.applies("--image two --keep-root=false", unfinished)
		}, 2, "its root is not recorded"},
		"an unfinished apply of an unknown commit": {func(t *terminal) {
			t.applies("--image one --root git::https://example.com/a.git", unfinished)
		}, 2, "the commit of the unfinished apply"},
		"an unfinished apply whose Job is deleted": {func(t *terminal) {
			t.applies("--image one", jobtest.Succeeded)
			t.must(0, "apply", "tc/prod", "--detach", "--image", "two")
			job := t.end(unfinished)
			t.run("attach", job)
			t.removesJob(job)
		}, 0, "as in the unfinished apply: image two"},
		"an apply whose Job is deleted while it runs": {func(t *terminal) {
			t.applies("--image one", jobtest.Succeeded)
			t.must(0, "apply", "tc/prod", "--detach", "--image", "two")
			t.removesJob(t.job())
		}, 2, "its root is not recorded"},
		"a killed apply": {func(t *terminal) {
			t.applies("--image one", jobtest.Succeeded)
			t.kubelet.Resources = 2
			t.must(0, "apply", "tc/prod", "--detach")
			if err := t.kubelet.Lock(t.Context(), "id", "runner@"+t.job()+"-abcde"); err != nil {
				t.Fatal(err)
			}
			t.run("attach", t.end(killed))
		}, 2, "an apply was killed"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			term := setUp(t)
			term.kubelet.Resources = 1
			test.before(term)
			term.must(test.code, "destroy", "tc/prod", "--dry-run")
			term.says(term.err, test.says)
		})
	}
}

func TestRecordOfAControllerStays(t *testing.T) {
	t.Parallel()
	term := setUp(t)
	term.kubelet.Resources = 1
	term.appliesElsewhere(launch.Template{Image: "theirs", RunnerImage: "runner", KeepApplied: true})
	for _, flags := range []string{"--image mine", "--image mine --keep-root=false"} {
		term.applies(flags, jobtest.Succeeded)
		kept, err := term.client.CoreV1().Secrets(term.namespace).Get(t.Context(), naming.AppliedSecret(naming.Suffix(term.object)), metav1.GetOptions{})
		if err != nil || !strings.Contains(kept.Annotations["captf.io/module"], "theirs") {
			t.Fatalf("after %s the record is %v: %v", flags, kept.Annotations, err)
		}
		term.must(2, "destroy", "tc/prod", "--dry-run") // it is not that of the last apply
	}
}

func TestKubeVariablesWithAnOwnBackend(t *testing.T) {
	term := setUp(t)
	term.must(2, term.args("plan", "--pass-env", "KUBE_HOST", "--dry-run")...)
	term.write("backend.tf", "terraform {\n  backend \"http\" {}\n}\n")
	term.must(0, term.args("plan", "--pass-env", "KUBE_HOST", "--dry-run")...)
}

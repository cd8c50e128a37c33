//go:build integration

package main

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/stored/review"
	"github.com/captf/captf-runner/internal/test/jobtest"
	"github.com/captf/captf-runner/runner/naming"
)

const networkAndApps = "app: {var-from: id=net.id}\nweb: {var-from: id=app.id}\nnet:\ndns:"

func hashOf(stack string) string { return fmt.Sprintf("p3:%064x", stack) }

// keepDiff stores the plan of a stack's Job, as the runner does.
func (c *command) keepDiff(stack string, awaitedUntil time.Time) (secret string) {
	c.Helper()
	plan := review.Review{
		Time: time.Now(), AwaitedUntil: awaitedUntil, Hash: hashOf(stack), Summary: "1 to create", Diff: "the diff of " + stack,
		Changes: []review.Change{{Address: "a.b", Action: "create"}},
	}
	kept := &corev1.Secret{
		Name: naming.PlanSecret(c.job(stack)), Data: plan.Data(), Labels: map[string]string{naming.LabelPlan: naming.Suffix(c.kubelet(c.namespace, stack).Object)},
	}
	_, err := c.client.CoreV1().Secrets(c.namespace).Create(c.Context(), kept, metav1.CreateOptions{})
	c.check(err)
	return kept.Name
}

// endPlan ends the plan of a stack.
func (c *command) endPlan(stack string, outputChanges int) {
	c.Helper()
	const message = `{"version":1,"op":"plan","plan":{"hash":%q,"create":1,"outputChanges":%d,"review":%q},"error":null}`
	c.end(stack, jobtest.End{Message: fmt.Sprintf(message, hashOf(stack), outputChanges, c.keepDiff(stack, time.Time{}))})
}

// wantOutcomes checks the output of -o json, and returns its rows by their names.
func (e ended) wantOutcomes(t *testing.T, want string) map[string]row {
	t.Helper()
	var view batchView
	e.decode(t, &view)
	rows := map[string]row{}
	var got []string
	for _, r := range view.Stacks {
		rows[r.Name], got = r, append(got, r.Name+":"+string(r.Outcome))
	}
	if strings.Join(got, " ") != want || view.ExitCode != e.code {
		t.Errorf("got %v and %d, want %s and %d\n%s", got, view.ExitCode, want, e.code, e.err)
	}
	return rows
}

func TestReaderOfAChangingOutputGetsNoHash(t *testing.T) {
	w := newWorkshop(t, networkAndApps)
	c := w.start("launch plan --all -o json")
	c.job("dns") // while that of net runs
	c.endPlan("net", 1)
	c.endPlan("dns", 0)
	rows := c.ends(0).wantOutcomes(t, "net:planned app:waits web:waits dns:planned")
	if net := rows["net"]; net.Hash != hashOf("net") || !net.ChangesOutputs || !strings.HasSuffix(net.Next, " --approve "+net.Hash) || !rows["web"].Provisional {
		t.Errorf("got %+v", rows)
	}

	t.Log("a value that no chosen stack is about to make is refused")
	c = w.start("launch plan app net web -o json")
	c.endPlan("net", 0)
	rows = c.ends(1).wantOutcomes(t, "net:planned app:failed web:skipped")
	if next := rows["app"].Next; !strings.HasPrefix(next, "captf launch apply net ") {
		t.Errorf("the next command is %s", next)
	}

	for _, stack := range []string{"net", "app"} {
		w.check(w.kubelet(w.namespace, stack).WriteState(t.Context(), 1, withID("a")))
	}
	c = w.start("launch plan app net web -o markdown")
	c.endPlan("net", 1)
	c.endPlan("app", 0)
	c.endPlan("web", 0)
	e := c.ends(0, "[web] the diff of web\n", "plan again after the apply of app")
	for _, text := range []string{"\n    app    provisional", "the diff of app", "this plan is provisional", hashOf("net")} {
		if !strings.Contains(e.out, text) {
			t.Errorf("the comment lacks %q:\n%s", text, e.out)
		}
	}
	all := e.out + e.err
	for _, line := range []string{"plan show app", "status app -o json", "history app -o json", "launch attach app"} {
		e := w.start(line).ends(0)
		all += e.out + e.err
	}
	if strings.Contains(all, hashOf("app")) || strings.Contains(all, hashOf("web")) {
		t.Errorf("a provisional plan has a hash:\n%s", all)
	}

	t.Log("without a change of an output, the reader's plan is final")
	c = w.start("launch plan app net")
	c.endPlan("net", 0)
	c.endPlan("app", 1)
	if got := c.ends(0).out; got != "net="+hashOf("net")+"\napp="+hashOf("app")+"\n" {
		t.Errorf("a script gets\n%s", got)
	}
}

func TestFailureSkipsOnlyTheReaders(t *testing.T) {
	w := newWorkshop(t, networkAndApps)
	c := w.start("launch apply --all --auto-approve -o json")
	c.end("net", setsID("fresh"))
	if files := c.end("app", jobtest.Failed); !strings.Contains(files, `{"id":"fresh"}`) {
		t.Errorf("the reader has got %q", files)
	}
	c.end("dns", jobtest.Succeeded)
	rows := c.ends(1, "STACK  OUTCOME").wantOutcomes(t, "net:applied app:failed web:skipped dns:applied")
	w.wantJobs("net", "app", "dns")
	if !slices.Equal(rows["net"].ReadersToPlan, []string{"app"}) || !strings.Contains(rows["app"].Next, "launch apply app") || rows["dns"].Next != "" {
		t.Errorf("got %+v", rows)
	}

	t.Log("drift is no failure")
	c = w.start("launch drift net app --fail-on-drift -o json")
	c.end("net", jobtest.End{Message: `{"version":1,"op":"drift","drift":{"detected":true,"update":1},"error":null}`})
	c.end("app", jobtest.End{Message: `{"version":1,"op":"drift","drift":{"detected":false},"error":null}`})
	c.ends(5).wantOutcomes(t, "net:drifted app:succeeded")
	w.start("launch recover net dns -o json").ends(0).wantOutcomes(t, "net:succeeded dns:succeeded")
}

func TestStackThatLacksAnApprovalIsSentToItsPlan(t *testing.T) {
	w := newWorkshop(t, "net: {require-approval: true}\ndns:")
	c := w.start("launch apply --all --auto-approve -o json")
	c.end("dns", jobtest.Succeeded)
	rows := c.ends(4).wantOutcomes(t, "net:failed dns:applied")
	if next := rows["net"].Next; !strings.Contains(next, " launch plan net ") || strings.Contains(next, "--auto-approve") {
		t.Errorf("the next command is %s", next)
	}
}

func TestRepeatedCommandFinishesTheRest(t *testing.T) {
	w := newWorkshop(t, networkAndApps+"\nother:")
	line := "launch apply -o json"
	for _, stack := range []string{"net", "dns", "app"} {
		line += " --approve " + stack + "=" + hashOf(stack)
	}
	c := w.start(line + " --concurrency 2")
	net := c.job("net")
	c.job("dns")
	c.interrupts <- os.Interrupt
	rows := c.ends(3).wantOutcomes(t, "net:unfinished app:not-started dns:unfinished")
	if !strings.Contains(rows["net"].Next, "launch attach "+net) {
		t.Errorf("got %+v", rows)
	}

	c.end("dns", jobtest.Succeeded) // while nobody watches
	c = w.start(line)
	c.awaitText("job " + net + " has this approval already")
	c.end("net", setsID("a"))
	c.end("app", setsID("b"))
	rows = c.ends(0).wantOutcomes(t, "net:applied app:applied dns:applied")
	if rows["net"].ReadersToPlan != nil || !slices.Equal(rows["app"].ReadersToPlan, []string{"web"}) {
		t.Errorf("got %+v", rows)
	}
	rows = w.start(line).ends(0).wantOutcomes(t, "net:already-applied app:already-applied dns:already-applied")
	if !slices.Equal(rows["app"].ReadersToPlan, []string{"web"}) {
		t.Errorf("got %+v", rows)
	}
	w.wantJobs("net", "dns", "app")
	for _, job := range w.jobs() {
		if args := strings.Join(job.Spec.Template.Spec.Containers[0].Args, " "); !strings.Contains(args, hashOf(job.Labels[naming.LabelOwnerName])) {
			t.Errorf("job %s lacks the hash of its stack: %s", job.Name, args)
		}
	}
}

func TestApprovalIsNotCarriedOutAfterAForeignWrite(t *testing.T) {
	w := newWorkshop(t, "net:")
	line := "launch apply -o json --approve net=" + hashOf("net")
	for range 2 {
		c := w.start(line)
		c.end("net", setsID("a"))
		c.ends(0).wantOutcomes(t, "net:applied")
		w.start(line).ends(0).wantOutcomes(t, "net:already-applied")
		w.check(w.kubelet(w.namespace, "net").WriteState(t.Context(), 2, withID("edited")))
	}
}

func TestWrongChoiceStartsNothing(t *testing.T) {
	w := newWorkshop(t, networkAndApps)
	net, dns := " --approve net="+hashOf("net"), " --approve dns="+hashOf("dns")
	for line, want := range map[string]string{
		"plan --all --target a.b":                  "--target fits only one stack",
		"plan net dns -f .":                        "--file fits only one stack",
		"plan net --changed --replace a.b":         "--replace fits only one stack",
		"plan net dns --var-file /dev/null":        "can be read only once",
		"plan net dns --destroy":                   "--destroy takes one STACK",
		"destroy net dns --auto-approve":           "want one STACK",
		"drift --changed":                          "unknown flag",
		"plan --all net":                           "--all cannot be combined",
		"plan --changed --recorded":                "--recorded cannot be combined",
		"plan net --require-approval":              "add --changed",
		"plan net nte":                             `has no stack "nte"`,
		"plan -o markdown":                         "want a STACK",
		"plan --all -o yaml":                       "want json or markdown",
		"plan --all --concurrency 0":               "want 1 or more",
		"apply --all":                              "apply cannot ask",
		"apply --all --auto-approve --detach":      "--detach takes one STACK",
		"apply net dns --approve " + hashOf("net"): "want STACK=HASH",
		"apply --approve net=":                     "want STACK=HASH",
		"apply --all" + net:                        "applies exactly the stacks",
		"apply net dns" + net:                      "applies exactly the stacks",
		"apply net" + net + dns:                    "applies exactly the stacks",
		"apply --approve net=" + hashOf("x") + net: "two hashes for net",
	} {
		w.start("launch "+line).ends(2, want)
	}
	w.wantJobs()

	t.Log("each stack gets the other flags, and its own checks")
	w.list("net:\ndns: {require-approval: true}")
	c := w.start("launch apply --all --auto-approve -o json --var id=first --var id=typed --include " + w.dir + "/captf.yaml")
	if files := c.end("net", jobtest.Succeeded); !strings.Contains(files, `{"id":"typed"}`) {
		t.Errorf("the stack has got %q", files)
	}
	if e := c.ends(4, "requires an approval"); strings.Contains(e.out, "typed") {
		t.Errorf("a command shows the value of a variable: %s", e.out)
	}
}

func TestStacksAreListedInTheirOrder(t *testing.T) {
	w := newWorkshop(t, networkAndApps)
	const want = `
STACK  CONTEXT  NAMESPACE  FOLDER  READS
net    -        -          root    -
app    -        -          root    net
web    -        -          root    app
dns    -        -          root    -
`
	if got := w.start("stacks").ends(0).out; got != want[1:] {
		t.Errorf("got\n%s", got)
	}
	var changed []stackView
	if w.start("stacks --changed -o json").ends(0).decode(t, &changed); len(changed) != 4 || changed[1].Change == "" {
		t.Errorf("stacks that were never applied: %+v", changed)
	}
}

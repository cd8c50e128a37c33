//go:build integration

package launch

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/runner/naming"
)

var incidents = map[string]incident{
	"question dismissed": {
		cause:  func(sh *shift) { sh.askAbout("before-create-page") },
		answer: "has made none", check: func(sh *shift) { sh.wantCalls("create page") },
	},
	"question imported": {
		cause:  func(sh *shift) { sh.askAbout("after-create-page") },
		answer: "has made it", check: func(sh *shift) { sh.wantCalls("create page") }, slow: true,
	},
	"interrupted destroy": {cause: interruptedDestroy, check: func(sh *shift) { sh.wantCalls("create page", "delete page") }},
	"cancelled update":    {cause: cancelledUpdate, check: func(sh *shift) { sh.wantCalls("create page", "update page") }, slow: true},
	"evicted update":      {cause: evictedUpdate, check: func(sh *shift) { sh.wantCalls("create page", "update page") }, slow: true},
	"failure with a fix":  {cause: failureWithAFix, check: func(sh *shift) { sh.wantCalls("create page", "update page") }, slow: true},
	"slow delete": {
		cause: slowDelete, when: "wait until it has gone", byHand: func(sh *shift) { sh.check(os.Remove(filepath.Join(sh.world, "page"))) },
		check: func(sh *shift) { sh.wantCalls("create page") }, slow: true,
	},
	"question in a plain job": {cause: askInPlainJob, answer: "has made it", check: func(sh *shift) { sh.wantCalls("create page") }, slow: true},

	// These have real providers.
	"pending helm release in a plain job": {
		cause: pendingInPlainJob, when: "is still pending", byHand: bindClaim, check: func(sh *shift) { sh.wantConfigMap("shop", "2") }, slow: true,
	},
	"stuck rollout": {cause: stuckRollout, check: wantFixedImage, slow: true},
	"pending helm release": {
		cause: pendingRelease, when: "is still pending", byHand: bindClaim, check: func(sh *shift) { sh.wantConfigMap("shop", "2") }, slow: true,
	},
	"cancelled helm upgrade": {
		cause: func(sh *shift) { sh.cancelUpgrade(syscall.SIGTERM) }, check: func(sh *shift) { sh.wantConfigMap("shop", "3") }, slow: true,
	},
	"cancelled and killed helm upgrade": {
		cause: func(sh *shift) { sh.cancelUpgrade(syscall.SIGKILL) }, check: func(sh *shift) { sh.wantConfigMap("shop", "3") }, slow: true,
	},
	"reverted helm upgrade":   {cause: revertedUpgrade, check: func(sh *shift) { sh.wantConfigMap("shop", "1") }, slow: true},
	"type without an import":  {cause: typeWithoutImport, answer: "Dismiss it", check: func(sh *shift) { sh.wantConfigMap("shared", "1") }, slow: true},
	"stale secret":            {cause: staleSecret, check: wantNewPassword, slow: true},
	"lost secret":             {cause: lostSecret, answer: "To get a new secret", check: wantAccessKey, slow: true},
	"unsent secret":           {cause: unsentSecret, when: "another value", byHand: changeContent, check: wantSentContent, slow: true},
	"update without evidence": {cause: updateWithoutEvidence, check: func(sh *shift) { sh.wantResources(4) }, slow: true},
}

// page returns a root with one file, which has these further arguments.
func page(arguments string) string {
	return `
terraform {
  required_providers {
    probe = { source = "example.test/captf/probe" }
  }
}
resource "probe_file" "page" {
  path = "WORLD/page"
  ` + arguments + `
}`
}

func (sh *shift) useLedger() {
	sh.env = append(sh.env, "PROBE_LEDGER="+filepath.Join(sh.world, "ledger"))
}

// wantCalls checks all that the test provider has ever done.
func (sh *shift) wantCalls(want ...string) {
	ledger, _ := os.ReadFile(filepath.Join(sh.world, "ledger"))
	if got := strings.ReplaceAll(string(ledger), sh.world+"/", ""); got != strings.Join(want, "\n")+"\n" {
		sh.Errorf("the provider has done %q, want %q", got, want)
	}
}

// takeAt evicts the next pod with a signal, once its provider is held at a gate and ready is true.
func (sh *shift) takeAt(gate string, signal syscall.Signal, ready func() bool) {
	path := filepath.Join(sh.world, gate)
	sh.check(os.WriteFile(path, nil, 0o600))
	sh.takeNextPod(signal, func() bool { return exists(sh.world, gate+".reached")() && ready() })
	sh.atRetry(func() { _ = os.Remove(path) }) // only then, because the stopped pod must not get through
}

// atRetry calls f when the retry of the taken pod starts. Call it after takeNextPod.
func (sh *shift) atRetry(f func()) {
	take := sh.whileRunning
	sh.whileRunning = func(runner *os.Process) {
		take(runner)
		next := sh.whileRunning
		sh.whileRunning = func(runner *os.Process) {
			f()
			next(runner)
		}
	}
}

// hasStep returns whether the record of approvals has this of a resource.
func (sh *shift) hasStep(at string, has func(approval.Steps) bool) func() bool {
	return func() bool {
		secret, err := sh.client.CoreV1().Secrets(sh.object.Namespace).Get(sh.Context(), approval.SecretName(naming.Suffix(sh.object)), metav1.GetOptions{})
		if err != nil {
			return false
		}
		record, _ := approval.Decode[approval.Ledger](secret.Data[approval.DataKey])
		return record.Last.Unfinished() && has(record.Last.Progress.Resources[at])
	}
}

func isUpdating(s approval.Steps) bool { return s.Update == approval.Begun }
func isDeleting(s approval.Steps) bool { return s.Delete == approval.Begun }

func (sh *shift) isCreating(at string) func() bool {
	return func() bool {
		j, err := sh.journal(naming.Suffix(sh.object)).Read(sh.Context())
		return err == nil && harness.RestsAt(j, at)
	}
}

// askAbout loses the node during a create. The successor cannot search for the file.
func (sh *shift) askAbout(gate string) {
	sh.useLedger()
	sh.commit(page(`content = "one"`))
	approved := sh.approve()
	sh.takeAt(gate, syscall.SIGKILL, sh.isCreating("probe_file.page"))
	sh.run(4, "apply", approved)
	sh.shell = append(sh.shell, "IMPORT_ID="+filepath.Join(sh.world, "page"))
}

func askInPlainJob(sh *shift) {
	sh.useLedger()
	sh.commit(page(`content = "one"`))
	sh.takeAt("after-create-page", syscall.SIGKILL, sh.isCreating("probe_file.page"))
	sh.plainJob(-1, "apply")
	if log := sh.plainJob(4, "apply", "--on-unknown=stop"); !strings.Contains(log, "captf state recover prod -n "+sh.object.Namespace) {
		sh.Errorf("the runner does not name the stack:\n%s", log)
	}
	sh.shell = append(sh.shell, "IMPORT_ID="+filepath.Join(sh.world, "page"))
	sh.again = func() { sh.plainJob(0, "apply", "--on-unknown=stop") }
}

func (sh *shift) applyPage(flags ...string) {
	sh.useLedger()
	sh.commit(page(`content = "one"`))
	sh.run(0, "apply", flags...)
}

func interruptedDestroy(sh *shift) {
	sh.useLedger()
	sh.commit(page("depends_on = [terraform_data.last]") + `
resource "terraform_data" "last" {}`)
	sh.run(0, "apply", sh.approve(), "--require-approval")
	_, plan, _ := strings.Cut(sh.wantSaid("captf launch destroy prod --auto-approve", 4, "requires an approval"), "this prints: ")
	hash := planHash.FindString(sh.wantSaid(plan, 0, "2 to delete"))
	sh.takeAt("after-delete-page", syscall.SIGTERM, func() bool { return true })
	sh.saidLast = sh.wantSaid("captf launch destroy prod --retries 0 --approve "+hash, 3)
}

func evictedUpdate(sh *shift) {
	sh.applyPage()
	sh.commit(page(`content = "two"`) + `
resource "terraform_data" "first" {}`)
	approved := sh.approve()
	hasFirst := sh.hasStep("terraform_data.first", func(s approval.Steps) bool { return s.Create == approval.Ended })
	sh.takeAt("before-update-page", syscall.SIGTERM, hasFirst)
	sh.run(3, "apply", approved, "--retries 0")
}

func (sh *shift) cancels() bool {
	cancel := exec.CommandContext(sh.Context(), "sh", "-c", "captf launch cancel prod")
	cancel.Env = sh.shell
	return cancel.Run() == nil
}

func cancelledUpdate(sh *shift) {
	sh.applyPage()
	sh.commit(page(`content = "two"`))
	approved := sh.approve()
	updates := sh.hasStep("probe_file.page", isUpdating)
	sh.takeAt("before-update-page", syscall.SIGKILL, func() bool { return updates() && sh.cancels() })
	sh.disrupted = false
	sh.run(3, "apply", approved)
	if strings.Contains(sh.saidLast, "import or delete") {
		sh.Errorf("the advice is for a create:\n%s", sh.saidLast)
	}
}

func failureWithAFix(sh *shift) {
	sh.applyPage()
	sh.commit(page("content = \"bad\"\nfail = \"update\"\nfail_text = \"no such image\""))
	sh.run(1, "apply", sh.approve())
	sh.commit(page(`content = "good"`))
	sh.run(0, "plan")
	sh.saidLast = ""
}

// slowDelete has the object still there when the successor looks.
func slowDelete(sh *shift) {
	sh.applyPage()
	hash := sh.run(0, "plan", "--destroy")
	sh.takeAt("before-delete-page", syscall.SIGTERM, sh.hasStep("probe_file.page", isDeleting))
	sh.run(4, "destroy", "--approve", hash)
}

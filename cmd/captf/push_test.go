//go:build integration

package main

import (
	"crypto/rand"
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf16"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/captf/captf-runner/internal/test/jobtest"
	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/statetest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/naming"
)

// pusher returns captf with exactly the permissions that docs/reference/stored.md lists for state push.
func pusher(t *testing.T, c *statetest.Cluster, stdin string) program {
	const rights = "secrets get,list,create,update,patch,delete; leases get,list,create,update; jobs list; pods get,list"
	return program{kubeconfig: kubetest.Shared(t).Kubeconfig(t, c.Object.Namespace, rules(rights)), in: stdin}
}

// stateWith returns a state with one terraform_data of this input.
func stateWith(lineage, input string) string {
	value := fmt.Sprintf(`{"value":%q,"type":"string"}`, input)
	return fmt.Sprintf(`{"version":4,"terraform_version":"1.5.7","serial":3,"lineage":%q,"outputs":{},"resources":[{"mode":"managed","type":"terraform_data","name":"a",`+
		`"provider":"provider[\"terraform.io/builtin/terraform\"]","instances":[{"schema_version":0,"attributes":{"id":"i","input":%s,"output":%[2]s}}]}]}`, lineage, value)
}

// asPowerShell returns what the ">" of Windows PowerShell makes of a text.
func asPowerShell(text []byte) (saved []byte) {
	for _, unit := range utf16.Encode([]rune("\ufeff" + strings.ReplaceAll(string(text), "\n", "\r\n"))) {
		saved = binary.LittleEndian.AppendUint16(saved, unit)
	}
	return saved
}

// wantTrusted checks that the doctor finds nothing, and that a launch would start a Job.
func wantTrusted(t *testing.T, c *statetest.Cluster) {
	t.Helper()
	admin(t).run(t, "doctor", "tm/worker-0", "-n", c.Object.Namespace).want(t, 0, "ok   lock    Free")
	admin(t).run(t, "launch", "apply", "tm/worker-0", "-n", c.Object.Namespace, "--image", "module", "--dry-run").want(t, 0, "kind: Job")
}

func lockAs(t *testing.T, c *statetest.Cluster, who string) {
	t.Helper()
	if err := (jobtest.Kubelet{Client: kubetest.Shared(t).Clientset(), Object: c.Object}).Lock(t.Context(), "held", who); err != nil {
		t.Fatal(err)
	}
}

// initAsJob opens the state with the labels of the object's Jobs.
func initAsJob(t *testing.T, c *statetest.Cluster, runtime tools.Runtime, module string, env ...string) *statetest.Module {
	t.Helper()
	labels, err := naming.Labels(c.Object)
	if err != nil {
		t.Fatal(err)
	}
	return c.Init(t, runtime, module, labels, env...)
}

func TestPushLeavesNothingToPlan(t *testing.T) {
	t.Parallel()
	const module = `
resource "terraform_data" "a" { input = "grüße" }
output "a" { value = terraform_data.a.output }`
	for _, runtime := range tools.Runtimes(t) {
		c := statetest.New(t, kubetest.Shared(t))
		file := filepath.Join(t.TempDir(), "terraform.tfstate")
		if err := os.WriteFile(file, asPowerShell(statetest.State(t, runtime, module)), 0o600); err != nil {
			t.Fatal(err)
		}
		p := pusher(t, c, "")
		p.run(t, "state", "push", "tm/worker-0", file, "--cluster-name", "prod").want(t, 0, "tm/worker-0 now has this state", "1 resource")
		p.run(t, "state", "push", "worker-0", file).want(t, 0, "already has this state")
		wantTrusted(t, c)
		initAsJob(t, c, runtime, module).Must(t, "plan", "-detailed-exitcode")
	}
}

func TestPushEncrypted(t *testing.T) {
	t.Parallel()
	const module, encryption = `resource "terraform_data" "a" {}`, `TF_ENCRYPTION=key_provider "pbkdf2" "k" {
  passphrase = "correct-horse-battery-staple"
  iterations = 200000
}
method "aes_gcm" "m" { keys = key_provider.pbkdf2.k }
state { method = method.aes_gcm.m }`
	tofu, from, c := tools.Runtimes(t)[0], statetest.New(t, kubetest.Shared(t)), statetest.New(t, kubetest.Shared(t))
	from.Apply(t, tofu, module, encryption)
	p := pusher(t, c, operator(t, from).run(t, "state", "pull", "tm/worker-0").out)
	p.run(t, "state", "push", "tm/worker-0", "-", "--cluster-name", "prod").want(t, 0, "encrypted")
	p.in = stateWith("other", "x")
	p.run(t, "state", "push", "tm/worker-0", "-").want(t, 1, "may have resources", "--force")
	operator(t, c).run(t, "output", "tm/worker-0").want(t, 1, "encrypted", "only the runtime can read")
	wantTrusted(t, c)
	initAsJob(t, c, tofu, module, encryption).Must(t, "plan", "-detailed-exitcode")
}

// The state changes its lineage, grows beyond one Secret, is torn, and returns to an old backup.
func TestPushReplaces(t *testing.T) {
	t.Parallel()
	c := statetest.New(t, kubetest.Shared(t))
	first := stateWith("first", "x")
	c.Put(t, statetest.Gzip([]byte(first)))
	var noise strings.Builder
	for noise.Len() < 1<<20 {
		noise.WriteString(rand.Text())
	}
	p, push := pusher(t, c, stateWith("second", noise.String())), []string{"state", "push", "tm/worker-0", "-"}
	p.run(t, append(push, "--force")...).want(t, 1, "it needs 2 Secrets", "--runtime terraform")
	p.run(t, append(push, "--runtime", "terraform")...).want(t, 1, "has 1 resource", "--force")
	kept := naming.BackupSecret(c.Suffix, 3, 0)
	p.run(t, append(push, "--runtime", "terraform", "--force")...).want(t, 0, "the previous state is kept in "+kept)
	if got := p.run(t, "state", "pull", "tm/worker-0@"+kept).out; got != first {
		t.Errorf("the backup has %s", got)
	}
	wantTrusted(t, c)
	if got := initAsJob(t, c, tools.Runtimes(t)[1], "").Must(t, "state", "list"); got != "terraform_data.a\n" {
		t.Errorf("Terraform lists %q", got)
	}

	c.Change(t, 1, func(s *corev1.Secret) { s.Data["tfstate"] = []byte("torn") })
	p.in = first
	p.run(t, push...).want(t, 1, "may have resources")
	p.run(t, append(push, "--force")...).want(t, 0, "captf-damaged-")
	wantTrusted(t, c)
	p.run(t, "state", "show", "tm/worker-0").want(t, 0, "first", "in 1 Secret")
}

func TestPushRefuses(t *testing.T) {
	t.Parallel()
	for says, prepare := range map[string]func(*testing.T, *statetest.Cluster){
		"is running":          func(t *testing.T, c *statetest.Cluster) { putJob(t, c, naming.Apply, 1, "") },
		"is not recorded yet": func(t *testing.T, c *statetest.Cluster) { putJob(t, c, naming.Apply, 1, batchv1.JobComplete) },
		"the lock is held":    func(t *testing.T, c *statetest.Cluster) { lockAs(t, c, "ada@laptop") },
		"StateMislabelled": func(t *testing.T, c *statetest.Cluster) {
			c.Change(t, 0, func(s *corev1.Secret) { s.Labels[naming.LabelCluster] = "other" })
		},
		"has left a journal": putOpenJournal,
	} {
		t.Run(says, func(t *testing.T) {
			t.Parallel()
			c := statetest.New(t, kubetest.Shared(t))
			c.Put(t, statetest.Gzip([]byte(stateWith("first", "x"))))
			prepare(t, c)
			before := c.Secret(t, 0).ResourceVersion
			pusher(t, c, stateWith("second", "y")).run(t, "state", "push", "tm/worker-0", "-", "--force", "--cluster-name", "prod").want(t, 1, says)
			if c.Secret(t, 0).ResourceVersion != before {
				t.Error("the state was written")
			}
		})
	}
}

func TestPushWantsAState(t *testing.T) {
	t.Parallel()
	c := statetest.New(t, kubetest.Shared(t))
	p := pusher(t, c, "")
	for _, p.in = range []string{"", `{"format_version":"1.0","values":{}}`, `{"version":3,"serial":1,"lineage":"l","backend":{}}`, stateWith("", "x"), stateWith("l", "x")[:90]} {
		p.run(t, "state", "push", "tm/worker-0", "-").want(t, 1, "cannot be pushed", "give a terraform.tfstate")
	}
	p.run(t, "state", "push", "tm/worker-0").want(t, 2, "STACK and FILE")
	p.run(t, "state", "show", "tm/worker-0").want(t, 1, "StateNotFound")
}

func TestPushTakesOverAStaleLock(t *testing.T) {
	t.Parallel()
	c := statetest.New(t, kubetest.Shared(t))
	putLockLease(t, c)
	lockAs(t, c, "runner@"+ownPod(t, c))
	pusher(t, c, "\ufeff"+stateWith("l", "x")).run(t, "state", "push", "tm/worker-0", "-").want(t, 0, "now has")
	wantTrusted(t, c)
}

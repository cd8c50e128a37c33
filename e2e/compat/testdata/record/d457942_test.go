package compat

import (
	"encoding/json"
	"fmt"
	"io"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	tfjson "github.com/hashicorp/terraform-json"
	batchv1 "k8s.io/api/batch/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/test/jobtest"
	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/plan"
	"github.com/captf/captf-runner/runner/state/backup"
)

func TestUsers(t *testing.T) {
	var text string
	for _, user := range [][2]string{{"ann", ""}, {"ci", ":team/*,shared"}, {"audit", ":*:read-only"}} {
		cmd := newShell(t).command("statesrv hash-password --user " + user[0])
		cmd.Stdin = strings.NewReader("password-of-" + user[0])
		line, err := cmd.Output()
		check(t, err)
		text += strings.TrimSpace(string(line)) + user[1] + "\n"
	}
	save(t, "users", text)
}

// planKey is also in TestReleasedHash.
const planKey = "0123456789abcdef0123456789abcdef"

func TestHashes(t *testing.T) {
	s := newShell(t)
	terraform := func(args ...string) []byte {
		cmd := exec.Command(oldest(t)+"/terraform", args...)
		cmd.Dir, cmd.Env = s.dir, []string{"CHECKPOINT_DISABLE=1"}
		out, err := cmd.Output()
		check(t, err)
		return out
	}
	s.write("main.tf", `
resource "terraform_data" "updated" { input = 1 }
resource "terraform_data" "replaced" { triggers_replace = 1 }
resource "terraform_data" "deleted" {}
resource "terraform_data" "old" {}`)
	terraform("apply", "-auto-approve")
	s.write("main.tf", `
resource "terraform_data" "updated" { input = 2 }
resource "terraform_data" "replaced" { triggers_replace = 2 }
resource "terraform_data" "created" { input = { ratio = 0.5, password = sensitive("<ü>") } }
resource "terraform_data" "new" {}
moved {
  from = terraform_data.old
  to   = terraform_data.new
}
output "id" { value = terraform_data.created.id }`)
	terraform("plan", "-out=plan")
	document := terraform("show", "-json", "plan")
	var p tfjson.Plan
	p.UseJSONNumber(true)
	check(t, json.Unmarshal(document, &p))
	hash, err := plan.Hash(&p, []byte(planKey))
	check(t, err)
	save(t, "plan.json", string(document))
	save(t, "hashes.json", encode(t, hashes{Plan: hash, Inputs: cluster(t, "any").desired.InputsHash}))
}

// TestLocal leaves two versions of a state, and the plan for a third.
func TestLocal(t *testing.T) {
	s := newShell(t, "PATH="+oldest(t))
	run := func(name string, code int, arguments, flags string) {
		s.write("envs/prod/main.tf", `resource "terraform_data" "a" { `+arguments+" }\n")
		s.run(code, "captf-runner run --local --bin /usr/bin/env --bin terraform --module envs/prod "+flags)
		save(t, "results/"+name+".json", string(read(t, s.path(".captf/results/envs%2Fprod.json"))))
	}
	run("apply-0", 0, `input = "one"`, "--op apply")
	run("apply-0", 0, `input = "two"`, "--op apply")
	run("invalid-1", 1, `input = var.missing`, "--op apply")
	run("blocked-4", 4, `triggers_replace = 1`, "--op apply --guard-deletes")
	const state = " --data .captf/state envs/prod"
	id := strings.TrimSpace(s.run(0, "statesrv lock --who ann@laptop"+state))
	run("locked-3", 3, `input = "three"`, "--op apply --lock-timeout 0")
	run("drift-0", 0, `input = "three"`, "--op drift --force-unlock "+id)
	run("plan-0", 0, `input = "three"`, "--op plan")
	s.ask(s.about(state)...)
	s.pack("local.tar.gz", ".captf", "envs")
}

func TestDirStore(t *testing.T) {
	s := newShell(t)
	s.fill("dir:states")
	s.pack("store-dir.tar.gz", "states")
}

func TestS3Store(t *testing.T) {
	s := newShell(t)
	client := s.bucket()
	s.fill("s3://states/team")
	list, err := client.ListObjectsV2(t.Context(), &s3.ListObjectsV2Input{Bucket: new("states")})
	check(t, err)
	var objects []s3Object
	for _, o := range list.Contents {
		got, err := client.GetObject(t.Context(), &s3.GetObjectInput{Bucket: new("states"), Key: o.Key})
		check(t, err)
		body, err := io.ReadAll(got.Body)
		check(t, err)
		objects = append(objects, s3Object{*o.Key, string(body), got.Metadata})
	}
	s.write("objects.json", encode(t, objects))
	s.pack("store-s3.tar.gz", "objects.json")
}

func TestKubernetesStore(t *testing.T) {
	s := newShell(t)
	s.namespace(kubetest.Shared(t), "states")
	s.fill("kubernetes://states/team")
	s.dump("states")
	s.pack("store-kubernetes.tar.gz", "objects.json")
}

// fill stores a locked state with more versions than a head record lists, and one that is large
// enough to be compressed, and was restored.
func (s *shell) fill(store string) {
	defer s.serve(store).Kill()
	const prod, large = " $SERVER/states/team%2Fprod", " $SERVER/states/large"
	push := func(address string, serial, size int) {
		s.write("state", fmt.Sprintf(`{"version":4,"serial":%d,"lineage":"l","outputs":{"o":{"type":"string","value":%q}},"resources":[]}`, serial, strings.Repeat("x", size)))
		s.run(0, "statesrv push"+address+" state")
	}
	for serial := range 66 {
		push(prod, serial+1, 1)
	}
	s.run(0, "statesrv lock --who ann@laptop"+prod)
	push(large, 1, 10_000)
	push(large, 2, 1)
	s.run(0, "statesrv restore --version 1"+large)
	s.ask(slices.Concat([]string{"statesrv ls -o json $SERVER"}, s.about(prod), s.about(large))...)
}

// about returns the commands that print everything about a state.
func (s *shell) about(address string) []string {
	commands := []string{"statesrv status -o json" + address, "statesrv history -o json" + address, "statesrv events -o json" + address, "statesrv pull" + address}
	var status struct{ Versions int }
	check(s.t, json.Unmarshal([]byte(s.run(0, commands[0])), &status))
	for n := range status.Versions {
		commands = append(commands, fmt.Sprintf("statesrv pull --version %d%s", n+1, address))
	}
	return commands
}

// TestNamespace leaves three clusters: one is applied, one could not save its state, and one has a
// Job running. The launcher and the runner are real; jobtest stands in for the kubelet.
func TestNamespace(t *testing.T) {
	s, server := newShell(t, "PATH="+oldest(t)), kubetest.Shared(t)
	s.namespace(server, "infra")
	client := server.Clientset()
	launcher := &launch.Launcher{Clients: launch.NewClients(client, "infra")}
	apply := func(o object, rules []rbacv1.PolicyRule, end jobtest.End) {
		job, err := client.BatchV1().Jobs("infra").Get(t.Context(), o.pass(t, launcher, launch.Start).Created, metav1.GetOptions{})
		check(t, err)
		files, _ := o.Files(t.Context())
		s.write("config/main.tf", string(files["main.tf"]))
		args := strings.Replace(strings.Join(job.Spec.Template.Spec.Containers[0].Args, " "), "in_cluster_config=true", "config_path="+server.Kubeconfig(t, "infra", rules), 1)
		s.run(int(end.Code), fmt.Sprintf("captf-runner %s --job-uid %s --bin /usr/bin/env --bin terraform --config config --module config --result result --workdir %s", args, job.UID, job.Name))
		end.Message = string(read(t, s.path("result")))
		check(t, jobtest.Kubelet{Client: client, Object: o.id}.Run(t.Context(), job.Name, end))
		o.pass(t, launcher, launch.Book)
	}
	applied, rescued := cluster(t, "applied"), cluster(t, "rescued")
	apply(applied, server.RunnerRules(), jobtest.End{})
	earlier := rescued
	earlier.desired.InputsHash = "h2:00"
	apply(earlier, server.RunnerRules(), jobtest.End{})
	noUpdate := server.RunnerRules()
	noUpdate[0].Verbs = []string{"get", "list", "create"}
	apply(rescued, noUpdate, jobtest.End{Code: 4, Condition: batchv1.JobReasonPodFailurePolicy})
	save(t, "results/rescued-4.json", string(read(t, s.path("result"))))
	cluster(t, "running").pass(t, launcher, launch.Start)

	var commands []string
	for _, o := range []object{applied, rescued} {
		name := " -n infra tc/" + o.id.Name
		commands = append(commands, "captf state pull"+name, "captf state show -o json"+name, "captf state backups -o json"+name)
		sets, err := backup.Store{Secrets: client.CoreV1().Secrets("infra")}.List(t.Context(), o.id)
		check(t, err)
		for _, set := range sets {
			commands = append(commands, "captf state pull"+name+"@"+set.Name)
		}
	}
	s.ask(commands...)
	s.dump("infra")
	s.pack("namespace.tar.gz", "objects.json")
}

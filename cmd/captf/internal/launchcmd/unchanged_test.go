//go:build integration

package launchcmd

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/spf13/pflag"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/cmd/captf/internal/launchcmd/internal/request"
	"github.com/captf/captf-runner/internal/stored/provenance"
	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/internal/test/jobtest"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
)

// wantChange checks why the stack counts as changed for an operation with these flags. An empty text means unchanged.
func (t *terminal) wantChange(op naming.Op, flags, says string) {
	t.Helper()
	o, set := request.NewOptions(op), pflag.NewFlagSet("", pflag.ContinueOnError)
	o.AddFlags(set)
	if err := set.Parse(strings.Fields(flags)); err != nil {
		t.Fatal(err)
	}
	why, err := new(request.Survey).Change(t.Context(), request.Env{Name: t.env.Name, Connect: t.env.Connect}, o, "prod")
	if err != nil || (why == "") != (says == "") || !strings.Contains(why, says) {
		t.Errorf("%s %s: got %q, error %v; want %q", op, flags, why, err, says)
	}
}

func (t *terminal) putsSecret(name string) {
	t.Helper()
	if _, err := t.client.CoreV1().Secrets(t.namespace).Create(t.Context(), &corev1.Secret{Name: name}, metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
}

// runs takes an operation to its end, in which it leaves the state with this serial, unless that is 0.
func (t *terminal) runs(op, flags string, end jobtest.End, serial int) {
	t.Helper()
	t.must(0, strings.Fields(op+" tc/prod --detach "+flags)...)
	end.Serial = serial
	t.run("attach", t.end(end))
}

func TestInputsOfAnUnchangedStack(t *testing.T) {
	t.Parallel()
	term := setUp(t)
	term.write("main.tf", "variable \"size\" {}\nvariable \"token\" { ephemeral = true }\n"+`terraform {`+"\n"+`backend "http" {}`+"\n}")
	term.putsSecret("cloud")
	aside := filetest.Tree(t, map[string]string{"patch": "metadata: {labels: {a: b}}", "tofurc": "", "same.tfvars.json": `{"size":"1"}`})
	folder := "-f " + term.dir
	same := folder + " --var size=1"
	term.wantChange(naming.Plan, same, "no recorded apply")
	term.runs("apply", same+" --var token=a --image one --env-from-secret cloud --policy /policy", jobtest.Succeeded, 1)

	jobs := term.jobs()
	for _, flags := range []string{
		"", "--image one --env-from-secret cloud --policy /policy --service-account captf-runner --runner-image one", "--var token=b",
		"--deadline 2h --lock-timeout 1m --grace 5m", "--note text --parallelism 2 --retries 0", "--var-file " + aside + "/same.tfvars.json",
	} {
		term.wantChange(naming.Plan, same+" "+flags, "")
	}
	term.wantChange(naming.Apply, same+" --auto-approve --guard-deletes", "")
	for _, flags := range []string{
		"--var size=2", "--image two", "--runner-image two", "--runtime tofu", "--image-pull-policy Always", "--image-pull-secret cloud",
		"--service-account admin", "--env-from-secret other", "--pass-env TF_TOKEN_*", "--cli-config " + aside + "/tofurc",
		"--memory 1Gi", "--cpu 1", "--spot", "--provider-cache cache", "--job-patch " + aside + "/patch", "--folder-name other",
		"--backend-config address=http://127.0.0.1/a", "--workspace blue", "--policy /other", "--policy none",
	} {
		term.wantChange(naming.Plan, same+" "+flags, "other variables or settings")
	}
	for flags, says := range map[string]string{
		folder: "other variables", "--root /src": "from an image", "--root git::https://example.com/a.git": "from git", "--module /m": "from an image",
		same + " --target a.b": "whole", same + " --replace a.b": "whole", same + " --destroy": "whole",
		same + " --var-file /dev/stdin": "pipe", same + " --var undeclared=1": "cannot be read",
	} {
		term.wantChange(naming.Plan, flags, says)
	}
	term.wantChange(naming.Apply, same+" --require-approval", "does not require an approval yet")
	term.write("README.md", "text")
	term.wantChange(naming.Plan, same, "")
	term.write("more.tf", "")
	term.wantChange(naming.Plan, same, "other files")
	if len(term.jobs()) != len(jobs) {
		t.Error("a Job was started")
	}

	applied, err := term.client.CoreV1().Secrets(term.namespace).Get(t.Context(), naming.AppliedSecret(naming.Suffix(term.object)), metav1.GetOptions{})
	var record struct{ Digest string }
	if err != nil || json.Unmarshal([]byte(applied.Annotations["captf.io/module"]), &record) != nil {
		t.Fatal("no record:", err)
	}
	if job, _ := json.Marshal(jobs); strings.Contains(string(job), record.Digest[:20]) || applied.Data[provenance.DigestFile] != nil {
		t.Error("the digest of the variables is in the Job, or among the files of the record")
	}
}

func TestStateOfAnUnchangedStack(t *testing.T) {
	t.Parallel()
	failed := jobtest.End{Code: 1, Condition: "BackoffLimitExceeded"}
	writes := func(term *terminal) {
		secrets := term.client.CoreV1().Secrets(term.namespace)
		first, err := secrets.Get(term.Context(), naming.StateSecret(naming.Suffix(term.object), 0), metav1.GetOptions{})
		if err == nil {
			first.Data[state.DataKey][4]++ // the time in the header of gzip
			_, err = secrets.Update(term.Context(), first, metav1.UpdateOptions{})
		}
		if err != nil {
			term.Fatal(err)
		}
	}
	writesBeforeBooking := func(term *terminal, line string) {
		term.must(0, strings.Fields(line+" tc/prod --detach")...)
		end := jobtest.Succeeded
		end.Serial = 2
		job := term.end(end)
		writes(term)
		term.must(0, "attach", job)
	}
	olderRunner := jobtest.End{Message: jobtest.Succeeded.Message}
	for name, tt := range map[string]struct {
		then func(term *terminal, flags string)
		says string
	}{
		"a drift check and a refresh": {func(term *terminal, _ string) {
			term.runs("drift", "", jobtest.Succeeded, 2)
			term.runs("refresh", "", jobtest.Succeeded, 3)
		}, ""},
		"an exec that only reads": {func(term *terminal, _ string) { term.runs("exec", "-- state list", jobtest.Succeeded, 0) }, ""},
		"a write, and an apply": {func(term *terminal, flags string) {
			writes(term)
			term.runs("apply", flags, jobtest.Succeeded, 2)
		}, ""},
		"a failed apply that was reverted": {func(term *terminal, flags string) { term.runs("apply", flags+" --image two", failed, 0) }, "the apply of"},
		"a target":                         {func(term *terminal, flags string) { term.runs("apply", flags+" --target a.b", jobtest.Succeeded, 0) }, "the apply of"},
		"a state rm":                       {func(term *terminal, _ string) { term.runs("exec", "-- state rm a.b", jobtest.Succeeded, 2) }, "written after"},
		"a restore": {func(term *terminal, _ string) {
			term.runs("restore", "--backup "+naming.BackupSecret(naming.Suffix(term.object), 1, 0), jobtest.Succeeded, 0)
		}, "the restore of"},
		"a write by another program, and a drift check": {func(term *terminal, _ string) {
			writes(term)
			term.runs("drift", "", jobtest.Succeeded, 2)
		}, "written after"},
		"a write before an apply is booked":      {func(term *terminal, flags string) { writesBeforeBooking(term, "apply "+flags) }, "written after"},
		"a write before a drift check is booked": {func(term *terminal, _ string) { writesBeforeBooking(term, "drift") }, "written after"},

		"an older runner's apply":       {func(term *terminal, flags string) { term.runs("apply", flags, olderRunner, 2) }, "is not known to be"},
		"an older runner's drift check": {func(term *terminal, _ string) { term.runs("drift", "", olderRunner, 2) }, "written after"},
		"the same without a write":      {func(term *terminal, _ string) { term.runs("drift", "", olderRunner, 1) }, ""},

		"a repeat with other settings": {func(term *terminal, _ string) { term.runs("apply", "--recorded --image two", jobtest.Succeeded, 2) }, "no recorded apply"},
		"a journal":                    {func(term *terminal, _ string) { term.putsSecret(naming.JournalSecret(naming.Suffix(term.object))) }, "waits for a recovery"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			term := setUp(t)
			flags := "--image one -f " + term.dir
			term.applies(flags, jobtest.Succeeded)
			tt.then(term, flags)
			term.wantChange(naming.Plan, flags, tt.says)
		})
	}
}

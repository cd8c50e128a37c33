package wrap

import (
	"encoding/json"
	"os"
	"os/exec"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/test/tools"
)

// TestRecordWrapped leaves the journal and the Leases of an apply on s3 that was killed in a create.
func TestRecordWrapped(t *testing.T) {
	s := newSite(t, tools.AnyRuntime(t), scriptRepo("s3", twoFiles))
	reached, _ := s.gate("after-create-second")
	killed := s.start(opening("s3") + planAndApply)
	reached(killed)
	killed.awaitJournal(restsAt("probe_file.second"))
	killed.kill()
	s.pack("wrapped.tar.gz")
}

// TestRecordJudged leaves an interrupted update that a plan with -out has judged.
func TestRecordJudged(t *testing.T) {
	s := newSite(t, tools.AnyRuntime(t), scriptRepo("s3", twoFiles))
	s.run(0, opening("s3")+planAndApply)
	s.repo["app/prod.tfvars"] = `content = "two"`
	reached, _ := s.gate("before-update-first")
	killed := s.start(opening("s3") + planAndApply)
	reached(killed)
	killed.await("the record", func() bool { return strings.Contains(strings.Join(s.leftInCluster(), " "), "captf-approvals-") })
	killed.kill()
	s.run(0, opening("s3")+"$TF plan -var-file=prod.tfvars -out=plan")
	s.pack("judged.tar.gz")
}

// pack writes the objects of the namespace as those of the namespace "killed", with what captf says of them.
func (s *site) pack(fixture string) {
	secrets, err := s.client.CoreV1().Secrets(s.namespace).List(s.Context(), metav1.ListOptions{})
	s.check(err)
	leases, err := s.client.CoordinationV1().Leases(s.namespace).List(s.Context(), metav1.ListOptions{})
	s.check(err)
	command := "captf state recover -o json -n " + s.namespace + " --suffix " + strings.TrimPrefix(leases.Items[0].Name, "captf-pod-")
	for name, content := range map[string]any{
		"objects.json": map[string]any{"Secrets": secrets.Items, "Leases": leases.Items},
		"answers.json": []map[string]string{{"Command": command, "Stdout": s.captf(command)}},
	} {
		text, err := json.MarshalIndent(content, "", " ")
		s.check(err)
		s.write(s.path(name), strings.ReplaceAll(string(text), s.namespace, "killed"))
	}
	s.check(exec.Command("tar", "-czf", os.Getenv("FIXTURES")+"/"+fixture, "-C", s.dir, "objects.json", "answers.json").Run())
}

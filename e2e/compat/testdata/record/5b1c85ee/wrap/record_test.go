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

// TestRecordLocated leaves a journal with its state's location and a question, and the note of a saved plan.
func TestRecordLocated(t *testing.T) {
	s := newSite(t, tools.AnyRuntime(t), scriptRepo("s3", twoFiles))
	s.flags = []string{"--search-delay=1ms"}
	reached, open := s.gate("after-create-second")
	killed := s.start(opening("s3") + planAndApply)
	reached(killed)
	killed.awaitJournal(restsAt("probe_file.second"))
	killed.kill()
	open()
	s.run(4, opening("s3")+planAndApply)
	s.check(os.Rename(killed.checkout+"/app/plan", s.path("plan")))
	s.pack("located.tar.gz")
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
		"answers.json": []map[string]string{{"Command": command, "Stdout": s.captf(command + " 2>" + s.path("notes"))}},
	} {
		text, err := json.MarshalIndent(content, "", " ")
		s.check(err)
		s.write(s.path(name), strings.ReplaceAll(string(text), s.namespace, "killed"))
	}
	s.check(exec.Command("tar", "-czf", os.Getenv("FIXTURES")+"/"+fixture, "-C", s.dir, "objects.json", "answers.json", "plan").Run())
}

//go:build integration

package launch

import (
	"regexp"
	"testing"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/kube/absent"
	"github.com/captf/captf-runner/internal/test/jobtest"
	"github.com/captf/captf-runner/runner/naming"
)

func TestFailingDestroyNamesItsOutdatedRecord(t *testing.T) {
	fails := func(step, changes string) jobtest.End {
		message := `{"version":1,"error":{"kind":"step","reason":"provider","step":"` + step + `"},"changes":{` + changes + `}}`
		return jobtest.End{Message: message, Code: 1, Condition: batchv1.JobReasonPodFailurePolicy}
	}
	for name, tt := range map[string]struct {
		today            string
		destroy          jobtest.End
		losesSource, say bool
	}{
		"a corrected value": {"right", fails("destroy", ""), false, true},
		"the same spec":     {"typo", fails("destroy", ""), false, false},
		"after a delete":    {"right", fails("destroy", `"destroy":1`), false, false},
		"a question":        {"right", stopsAs(`step","reason":"recovery`), false, false},
		"a source is gone":  {"typo", fails("destroy", ""), true, false},
	} {
		t.Run(name, func(t *testing.T) {
			m := manage(t)
			remove := m.feed("typo")
			m.run(naming.Apply, fails("apply", `"add":1`))
			m.spec.Schedule.Deleting = true
			if remove(); !tt.losesSource {
				m.feed(tt.today)
			}
			m.run(naming.Destroy, tt.destroy)
			m.comesTo(ReasonBackingOff)
			ready := meta.FindStatusCondition(m.conditions, ConditionReady).Message
			advice := regexp.MustCompile(`same account.* delete the Secrets (\S+) and (\S+)`).FindStringSubmatch(ready)
			if (advice != nil) != tt.say {
				t.Fatal(ready)
			}
			if !tt.say {
				return
			}
			for _, name := range advice[1:] {
				if err := m.launcher.Clients.Secrets.Delete(t.Context(), name, metav1.DeleteOptions{}); !absent.Is(err) {
					m.must(err)
				}
			}
			m.ahead = time.Hour
			m.wantVariable(m.starts(naming.Destroy), "v", `"right"`)
		})
	}
}

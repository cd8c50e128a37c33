package original

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/stored/jobmark"
)

func TestOfJob(t *testing.T) {
	created := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	finished := created.Add(time.Minute)
	restored := created.Add(time.Hour)
	const outcome = `{"verdict":"Failed"}`
	for name, tt := range map[string]struct {
		record, outcome, runnerEnded string
		ended                        bool
		want                         Job // zero if it is no copy
	}{
		"no record":                    {},
		"its own record":               {record: Job{UID: "own", Created: created}.Encode()},
		"held by a sidecar":            {record: Job{UID: "own", Created: created}.Encode(), outcome: outcome},
		"damaged record":               {record: `{"uid":"other","created":1}`},
		"copied while it ran":          {record: Job{UID: "other", Created: created}.Encode(), want: Job{"other", created, restored}},
		"a copy that has ended itself": {record: Job{"other", created, finished}.Encode(), outcome: outcome, ended: true, want: Job{"other", created, finished}},
		"released":                     {outcome: outcome, ended: true},
		"released, held by a sidecar":  {outcome: outcome, runnerEnded: "2026-01-01T00:01:00Z"},
		"released, copied":             {outcome: outcome, want: Job{"", restored, restored}},
		"released, copied and stopped": {record: Job{Created: restored}.Encode(), outcome: outcome, ended: true, want: Job{"", restored, restored}},
	} {
		job := metav1.ObjectMeta{UID: "own", CreationTimestamp: metav1.NewTime(restored), Annotations: map[string]string{
			jobmark.Original: tt.record, jobmark.Outcome: tt.outcome, jobmark.RunnerEnded: tt.runnerEnded,
		}}
		got, isCopy := OfJob(job, tt.ended)
		if got != tt.want || isCopy != (tt.want != Job{}) {
			t.Errorf("%s: OfJob = %+v, %v, want %+v", name, got, isCopy, tt.want)
		}
	}
}

func TestCheck(t *testing.T) {
	first := Pod{Name: "job-aaaaa", UID: "pod", Job: "job", JobUID: "job"}
	unstarted := metav1.ObjectMeta{UID: "secret", Annotations: ForJob("secret", "job")}
	started := metav1.ObjectMeta{UID: "secret", Annotations: first.Record("secret")}
	for name, tt := range map[string]struct {
		pod    Pod
		secret metav1.ObjectMeta
		isCopy bool
	}{
		"no record":                  {first, metav1.ObjectMeta{UID: "secret"}, false},
		"first pod":                  {first, unstarted, false},
		"the same pod asks again":    {first, started, false},
		"pod of a resumed Job":       {Pod{"job-bbbbb", "second", "job", "job"}, started, false},
		"pod of a copied Job":        {Pod{"job-bbbbb", "second", "job", "other"}, unstarted, true},
		"copied pod":                 {Pod{"job-aaaaa", "second", "job", "job"}, started, true},
		"copied pod with a new name": {Pod{"mine", "second", "job", "job"}, started, true},
		"copied pod without labels":  {Pod{"mine", "second", "job", ""}, unstarted, true},
		"restored before it started": {first, metav1.ObjectMeta{UID: "restored", Annotations: unstarted.Annotations}, true},
	} {
		err := tt.pod.Check(tt.secret)
		if (err != nil) != tt.isCopy {
			t.Errorf("%s: Check = %v, want an error: %v", name, err, tt.isCopy)
		}
	}
}

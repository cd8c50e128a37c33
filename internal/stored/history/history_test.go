package history

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/stored/jobmark"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

var (
	prod  = naming.Object{Kind: naming.Cluster, Namespace: "infra", Name: "prod"}
	epoch = time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
)

// inOrder gives the runs their UIDs and times.
func inOrder(runs ...Run) []Run {
	for i := range runs {
		runs[i].UID, runs[i].Started = fmt.Sprint("uid-", i), epoch.Add(time.Duration(i)*time.Minute)
	}
	return runs
}

func stored(t *testing.T, h History) (whole, digest History, size int) {
	t.Helper()
	meta, data, err := h.Encode(prod)
	if err != nil {
		t.Fatal(err)
	}
	whole, errWhole := Decode(data)
	digest, errDigest := DecodeDigest(meta)
	if errWhole != nil || errDigest != nil {
		t.Fatal(errWhole, errDigest)
	}
	return whole, digest, len(data[dataKey]) + meta.Size()
}

// This text is what users have stored. It has to open in every later version.
func TestVersion1(t *testing.T) {
	const text = `{"version":1,"runs":[{"uid":"u","job":"j","operation":"apply","targeted":true,"started":"2026-01-02T03:04:05Z",` +
		`"finished":"2026-01-02T03:05:05Z","who":"ann","note":"n","commit":"c","localChanges":true,"asks":true,"approved":"p2:1",` +
		`"outcome":"Failed","reason":"provider","message":"m","journaled":true,"changes":{"add":1,"change":0,"destroy":0},` +
		`"plan":{"hash":"p2:1","create":2,"update":0,"delete":0}}],"destroyed":"2026-01-02T03:04:05Z"}`
	job := metav1.ObjectMeta{UID: "u", Name: "j", CreationTimestamp: metav1.NewTime(epoch), Labels: map[string]string{jobmark.Op: "apply"}, Annotations: map[string]string{
		jobmark.Who: "ann", jobmark.Note: "n", jobmark.Commit: "c", jobmark.LocalChanges: "true", jobmark.Scope: `{"targets":["a.b"]}`, jobmark.Approval: `{"Await":5}`,
		jobmark.Outcome: `{"verdict":"Failed","reason":"provider","message":"m","result":{"version":1,"op":"apply","error":null,"journal":"x","changes":{"add":1},` +
			`"plan":{"hash":"p2:1","create":2,"review":"j-plan","p2":"p2:2","resources":[{"address":"a.b","action":"create"}]}}}`,
	}}
	want := History{Runs: []Run{FromJob(job, End{At: epoch.Add(time.Minute)})}, Destroyed: epoch}
	want.Runs[0].Targets = "" // it was added later
	got, err := Decode(map[string][]byte{"history.json": []byte(text)})
	if diff := cmp.Diff(want, got); diff != "" || err != nil {
		t.Errorf("error %v (-from the Job +stored)\n%s", err, diff)
	}
	for text, says := range map[string]string{`{"version":2,"runs":7}`: "version 2", `{}`: "damaged", ``: "damaged", `{"version":1,"runs":7}`: "damaged"} {
		if _, err := decode([]byte(text)); err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("%q: error %v, want %q", text, err, says)
		}
	}
}

func TestOnlyALaterStageReplacesARun(t *testing.T) {
	stages := []Run{{Outcome: Running}, {Outcome: failed, Reason: reasonUnrecorded}, {Outcome: blocked}}
	for _, order := range [][]int{{0, 1, 2}, {2, 1, 0}, {1, 2, 0, 2}} {
		var h History
		for _, i := range order {
			h = h.With(stages[i])
		}
		if len(h.Runs) != 1 || h.Runs[0].Outcome != blocked {
			t.Errorf("in the order %v: %+v", order, h.Runs)
		}
	}
}

func TestOnlyANewRunEndsTheExpiry(t *testing.T) {
	runs := inOrder(Run{}, Run{}, Run{})
	h := History{Runs: runs[1:2], Destroyed: epoch}
	if h.With(runs[:2]...).Destroyed.IsZero() || !h.With(runs[2]).Destroyed.IsZero() {
		t.Error("an old run has ended the expiry, or a new one has not")
	}
}

func TestBounds(t *testing.T) {
	worst := strings.Repeat("<", MaxText) // six bytes each in JSON
	for _, text := range []string{"short", worst} {
		runs := []Run{{Op: naming.Apply}}
		for range 2 * MaxRuns {
			runs = append(runs, Run{Op: naming.Drift, Who: text, Note: text, Commit: text, Message: text, Reason: text})
		}
		h, _, size := stored(t, History{Runs: inOrder(runs...)})
		if size+MaxLogs*(MaxLog+1024) > 1<<20 || len(h.Runs) > MaxRuns || text != worst && len(h.Runs) != MaxRuns {
			t.Errorf("%d runs in %d bytes", len(h.Runs), size)
		}
		if h.Runs[0].Op != naming.Apply || h.Runs[len(h.Runs)-1].UID != runs[len(runs)-1].UID {
			t.Error("the only apply or the newest run is gone")
		}
	}
}

func TestSurplusLogs(t *testing.T) {
	logs := []metav1.ObjectMeta{{Name: "a-copy"}}
	for _, r := range inOrder(append([]Run{{Op: naming.Apply}}, slices.Repeat([]Run{{Op: naming.Drift}}, MaxLogs)...)...) {
		meta := LogMeta("s", r)
		meta.CreationTimestamp.Time = r.Started
		logs = slices.Insert(logs, 0, meta)
	}
	if diff := cmp.Diff([]string{"captf-log-uid-1", "captf-log-uid-2"}, SurplusLogs(logs)); diff != "" {
		t.Error(diff)
	}
}

var (
	applied  = Run{Op: naming.Apply, Outcome: succeeded}
	planned  = Run{Op: naming.Plan, Outcome: succeeded, Plan: &result.Plan{Hash: "p2:1", Create: 1}}
	drifted  = Run{Op: naming.Drift, Outcome: succeeded, Drift: &result.Drift{Detected: true}}
	unsaved  = Run{Op: naming.Apply, Outcome: stateUnsaved}
	guarded  = Run{Op: naming.Apply, Outcome: blocked}
	declined = Run{Op: naming.Apply, Outcome: blocked, Reason: string(result.ReasonDeclined)}
)

var (
	cutOff   = Run{Op: naming.Apply, Outcome: failed, Unfinished: true}
	cutOffA  = Run{Op: naming.Apply, Outcome: failed, Unfinished: true, Targeted: true, Targets: "a"}
	appliedA = Run{Op: naming.Apply, Outcome: succeeded, Targeted: true, Targets: "a"}
	appliedB = Run{Op: naming.Apply, Outcome: succeeded, Targeted: true, Targets: "b"}
)

func TestSummarize(t *testing.T) {
	for name, tt := range map[string]struct {
		runs  []Run
		waits Wait
		drift bool
	}{
		"nothing":                   {},
		"a plan, then a check":      {[]Run{planned, drifted}, Approval, true},
		"both were applied":         {[]Run{planned, drifted, applied}, "", false},
		"a targeted apply":          {[]Run{drifted, {Op: naming.Apply, Outcome: succeeded, Targeted: true}}, "", true},
		"a check failed":            {[]Run{drifted, {Op: naming.Drift, Outcome: failed}}, "", true},
		"an empty plan":             {[]Run{planned, {Op: naming.Plan, Outcome: succeeded, Plan: &result.Plan{Hash: "p2:0"}}}, "", false},
		"a plan with no hash":       {[]Run{{Op: naming.Plan, Outcome: succeeded, Plan: &result.Plan{Create: 1}}}, Recovery, false},
		"unfinished, then a check":  {[]Run{cutOff, drifted}, Apply, true},
		"unfinished, then a target": {[]Run{cutOff, cutOffA, appliedA}, Apply, false},
		"unfinished, then applied":  {[]Run{cutOffA, cutOff, applied}, "", false},
		"the same target again":     {[]Run{cutOffA, appliedA}, "", false},
		"another target":            {[]Run{cutOffA, appliedB}, Apply, false},
		"a guard":                   {[]Run{guarded}, Approval, false},
		"the answer was no":         {[]Run{declined}, "", false},
		"unsaved":                   {[]Run{unsaved, planned}, Restore, false},
		"unsaved, journaled":        {[]Run{{Op: naming.Apply, Outcome: stateUnsaved, Journaled: true}}, "", false},
		"restored":                  {[]Run{unsaved, {Op: naming.Restore, Outcome: succeeded}}, "", false},
		"a recovery stopped":        {[]Run{{Op: naming.Apply, Outcome: failed, Reason: string(result.ReasonRecovery)}}, Recovery, false},
	} {
		s := Summarize(tt.runs, tt.runs)
		if s.Waits != tt.waits || (s.Check != nil) != tt.drift {
			t.Errorf("%s: %+v", name, s)
		}
	}
}

// The digest stands for all runs, whichever of their Jobs still exist.
func TestDigestGivesTheSameSummary(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	kinds := []Run{applied, planned, drifted, unsaved, guarded, declined, cutOff, cutOffA, appliedA, appliedB, {Op: naming.Fetch, Outcome: succeeded}}
	for _, op := range []naming.Op{naming.Apply, naming.Destroy, naming.Recover, naming.Exec} {
		kinds = append(kinds, Run{Op: op, Outcome: interrupted}, Run{Op: op, Outcome: succeeded}, Run{Op: op, Outcome: failed, Reason: string(result.ReasonRecovery)})
	}
	for range 1000 {
		var runs []Run
		for range 1 + random.IntN(8) {
			runs = append(runs, kinds[random.IntN(len(kinds))])
		}
		whole, digest, _ := stored(t, History{Runs: inOrder(runs...)})
		jobs := slices.DeleteFunc(runs, func(Run) bool { return random.IntN(2) == 0 })
		if diff := cmp.Diff(Summarize(whole.Runs, jobs), Summarize(digest.WithJobs(jobs).Runs, jobs)); diff != "" {
			t.Fatalf("%+v\n%s", whole.Runs, diff)
		}
	}
}

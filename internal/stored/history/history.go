// Package history is the stored format of what has happened to a state: its runs, and the ends of their logs. It makes
// no requests; package store does.
//
// The runs of a state are in one Secret, which launchers and runners with --stack write. Each log is in a Secret of its
// own, which the runner writes. Both are found by the state's suffix. Neither has an owner, because they outlive the
// Jobs and the stack's custom resource.
//
// A plain run is one of a standalone Job, which no launcher has created. The digest is a short form of the history,
// with only the runs that [Summarize] needs, which is kept in an annotation. An incident is an apply or a destroy that
// has stopped, and that no later run has made up for.
package history

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/stored/jobmark"
	"github.com/captf/captf-runner/runner/naming"
)

// version is the version of the stored format. Raise it only if existing readers would misunderstand a new document.
const version = 1

// The bounds of what is kept for one state. With [MaxLogs] logs of [MaxLog] bytes, that is under 1 MiB.
const (
	MaxRuns = 100
	maxSize = 256 << 10 // the maximum size of the runs as JSON, in bytes
	// Retention is how long a history stays after its state was destroyed.
	Retention = 90 * 24 * time.Hour
)

const (
	// Label marks the Secret with the runs. Its value is the suffix of the state.
	Label = "captf.io/history"
	// LabelDestroyed is [History.Destroyed] in Unix seconds, so that a selector finds what has expired.
	LabelDestroyed = "captf.io/destroyed"

	// annotationDigest has the runs that [Summarize] needs, for a reader that lists only metadata.
	annotationDigest = "captf.io/history-digest"
	dataKey          = "history.json"
)

// SecretName returns the name of the Secret with the runs of a state.
func SecretName(suffix string) string { return "captf-history-" + suffix }

// OwnerOf returns the stack that a Job or a Secret belongs to, according to its labels. A name that is too long for a
// label is read from an annotation.
func OwnerOf(meta metav1.ObjectMeta) naming.Object {
	return naming.Object{
		Kind: naming.Kind(meta.Labels[naming.LabelOwnerKind]), Namespace: meta.Namespace,
		Name: cmp.Or(meta.Annotations[jobmark.OwnerName], meta.Labels[naming.LabelOwnerName]),
	}
}

// History has the runs of one state.
type History struct {
	// Runs is sorted, oldest first.
	Runs []Run `json:"runs"`
	// Destroyed is when the state was deleted. It is zero if a run has started since.
	Destroyed time.Time `json:"destroyed,omitzero"`
}

type document struct {
	Version int `json:"version"`
	History
}

// With returns the history with these runs added. Launchers race and repeat their steps, so a run may be known already,
// and the runs may come in any order. A known run is replaced only by a later stage of it, so a finished run never
// turns back into a running one.
func (h History) With(runs ...Run) History {
	all := slices.Clone(h.Runs)
	for _, r := range runs {
		i := slices.IndexFunc(all, r.is)
		switch {
		case r.Unplaced:
		case i < 0:
			all = append(all, r)
		case r.stage() > all[i].stage():
			all[i] = r
		case all[i].Command == "" || all[i].HasLongCommand(): // the Job may have more than was stored
			all[i].Command = cmp.Or(r.Command, all[i].Command)
		}
	}
	slices.SortStableFunc(all, func(a, b Run) int { return a.Started.Compare(b.Started) })
	if len(h.Runs) > 0 && all[len(all)-1].UID != h.Runs[len(h.Runs)-1].UID {
		h.Destroyed = time.Time{}
	}
	h.Runs = all
	return h
}

// WithJobs returns the history for display, merged with the runs of all Jobs that exist now. A running run whose Job is
// gone becomes [Unknown]. h may be a digest from [DecodeDigest]. For standalone runs, call [History.WithPods] too.
func (h History) WithJobs(jobs []Run) History {
	// Skip a Job that the history has stored and later dropped. It is recognised by three things: its outcome is
	// recorded, h lacks it, and it started no later than the newest run in h. A dropped run does not affect the
	// summary. Adding it again could put it in the wrong place, since start times have only whole seconds.
	superseded := func(r Run) bool {
		return len(h.Runs) > 0 && r.stage() == stageRecorded && !r.Started.After(h.Runs[len(h.Runs)-1].Started) && !slices.ContainsFunc(h.Runs, r.is)
	}
	h = h.With(slices.DeleteFunc(slices.Clone(jobs), superseded)...)
	for i, r := range h.Runs {
		if r.Outcome == Running && r.Plain == nil && !slices.ContainsFunc(jobs, r.is) {
			h.Runs[i].Outcome, h.Runs[i].Reason = Unknown, cmp.Or(r.Reason, "job-deleted")
		}
	}
	return h
}

// Encode returns the metadata and the data of the Secret with the history of the stack o. It drops runs until the
// history is within [MaxRuns] and the size limit.
func (h History) Encode(o naming.Object) (metav1.ObjectMeta, map[string][]byte, error) {
	labels, err := naming.Labels(o)
	if err != nil {
		return metav1.ObjectMeta{}, nil, err
	}
	suffix := naming.Suffix(o)
	labels[Label] = suffix
	if !h.Destroyed.IsZero() {
		labels[LabelDestroyed] = strconv.FormatInt(h.Destroyed.Unix(), 10)
	}
	h.Runs = slices.Clone(h.Runs)
	for i, r := range h.Runs {
		if len(r.Command) > maxCommand {
			h.Runs[i].Command = jobmark.LongCommand
		}
	}
	for len(h.Runs) > MaxRuns || len(h.encode()) > maxSize {
		i := expendable(h.Runs, Run.kind)
		h.Runs = slices.Delete(h.Runs, i, i+1)
	}
	digest := History{Runs: decisive(h.Runs), Destroyed: h.Destroyed}
	return metav1.ObjectMeta{
		Name: SecretName(suffix), Labels: labels,
		Annotations: map[string]string{jobmark.OwnerName: o.Name, annotationDigest: string(digest.encode())},
	}, map[string][]byte{dataKey: h.encode()}, nil
}

func (h History) encode() []byte {
	text, _ := json.Marshal(document{version, h}) // cannot fail for these types
	return text
}

// expendable returns the index of the oldest item of the most frequent kind. So a drift check every
// few minutes does not displace the applies. items is sorted, oldest first, and is not empty.
func expendable[T any, K comparable](items []T, kind func(T) K) int {
	counts := map[K]int{}
	for _, item := range items {
		counts[kind(item)]++
	}
	most := slices.Max(slices.Collect(maps.Values(counts)))
	return slices.IndexFunc(items, func(item T) bool { return counts[kind(item)] == most })
}

// Decode reads a history from the data of its Secret.
func Decode(data map[string][]byte) (History, error) { return decode(data[dataKey]) }

// DecodeDigest reads the short form of a history from the metadata of its Secret. The short form has only the runs that
// [Summarize] needs.
func DecodeDigest(meta metav1.ObjectMeta) (History, error) {
	return decode([]byte(meta.Annotations[annotationDigest]))
}

func decode(text []byte) (History, error) {
	var doc document
	err := json.Unmarshal(text, &doc)
	switch {
	case doc.Version > version:
		return History{}, fmt.Errorf("the history has version %d, and this program knows only version %d: use a newer one", doc.Version, version)
	case err != nil || doc.Version != version:
		return History{}, errors.New("the history is damaged: delete its Secret to start a new one")
	}
	return doc.History, nil
}

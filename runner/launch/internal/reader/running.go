package reader

import (
	"context"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/stored/history/store"
	"github.com/captf/captf-runner/internal/stored/jobmark"
	"github.com/captf/captf-runner/internal/stored/label"
)

// FinishedAt returns when a Job completed or failed, or when its runner ended if only sidecars kept it running. It
// returns false if the Job still runs. The copy of a Job, as the restore of a cluster creates, always counts as
// finished.
func FinishedAt(job *batchv1.Job) (time.Time, bool) {
	of, isCopy := store.OriginalOf(job)
	if isCopy {
		return of.Finished, true
	}
	at, err := time.Parse(time.RFC3339, job.Annotations[jobmark.RunnerEnded])
	if err == nil {
		return at, true
	}
	end, ended := store.EndOf(job)
	return end.At, ended
}

func runs(job *batchv1.Job) bool {
	_, finished := FinishedAt(job)
	return !finished
}

// Running returns the names of the namespace's Jobs that have not finished. It asks the API server
// unless w, which may be nil, knows them.
func Running(ctx context.Context, client Jobs, w *Watch) ([]string, error) {
	jobs, known := w.running(ctx)
	if !known {
		list, err := client.List(ctx, metav1.ListOptions{
			LabelSelector: label.AllJobs,
			FieldSelector: "status.successful=0", // most Jobs are old successes
		})
		if err != nil {
			return nil, err
		}
		jobs = pointers(list.Items)
	}
	var names []string
	for _, job := range jobs {
		if runs(job) {
			names = append(names, job.Name)
		}
	}
	return names, nil
}

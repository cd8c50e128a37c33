package store

import (
	"cmp"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/stored/original"
)

// RunOf returns the run of a Job. If the Job is a copy, as from a cluster restore, it returns the run of the original
// Job, which never counts as running.
func RunOf(job *batchv1.Job) history.Run {
	of, isCopy := OriginalOf(job)
	if !isCopy {
		end, _ := EndOf(job)
		return history.FromJob(job.ObjectMeta, end)
	}
	meta := job.ObjectMeta
	meta.UID = cmp.Or(of.UID, job.UID)
	meta.CreationTimestamp = metav1.NewTime(of.Created)
	run := history.FromJob(meta, history.End{At: of.Finished})
	run.Unplaced = of.UID == ""
	return run
}

// OriginalOf reports whether a Job is a copy, as from a cluster restore. If so, it returns the UID and the times of the
// original.
func OriginalOf(job *batchv1.Job) (of original.Job, isCopy bool) {
	_, ended := EndOf(job)
	return original.OfJob(job.ObjectMeta, ended)
}

// EndOf reports whether a Job has the condition Complete or Failed, and returns which one and since when.
func EndOf(job *batchv1.Job) (end history.End, ended bool) {
	for _, c := range job.Status.Conditions {
		if (c.Type == batchv1.JobComplete || c.Type == batchv1.JobFailed) && c.Status == corev1.ConditionTrue {
			return history.End{At: c.LastTransitionTime.Time, Complete: c.Type == batchv1.JobComplete}, true
		}
	}
	return history.End{}, false
}

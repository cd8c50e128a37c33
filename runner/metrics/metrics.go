// Package metrics provides Prometheus metrics about the Jobs and states of a controller.
//
// [New] returns a collector, which the controller registers in a registry of its choice. The number
// of time series is bounded: no label contains the name of an object, and unknown values become
// "other".
package metrics

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/captf/captf-runner/runner/lease"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/state"
)

// Metrics are the metrics of one controller. They implement [prometheus.Collector] and
// launch.Recorder, so a launch.Launcher can use them; this package does not import launch. Metrics
// are safe for concurrent use.
type Metrics struct {
	jobs         *prometheus.CounterVec
	jobSeconds   *prometheus.HistogramVec
	stepSeconds  *prometheus.HistogramVec
	forceUnlocks *prometheus.CounterVec
	readErrors   *prometheus.CounterVec
	stateBytes   *prometheus.HistogramVec
	backups      *prometheus.CounterVec
	leaseWaits   *prometheus.CounterVec
	recovered    *prometheus.CounterVec
}

// durations are the bucket bounds for Jobs and steps in seconds, up to the longest usual deadline.
var durations = []float64{1, 2.5, 5, 10, 30, 60, 120, 300, 600, 1200, 1800, 3600, 7200}

// sizes are the bucket bounds for the size of a state in bytes, from 1 KiB to the limit of 64 MiB.
var sizes = prometheus.ExponentialBuckets(1<<10, 4, 9)

// New returns metrics without any observations.
func New() *Metrics {
	return &Metrics{
		jobs:         counter("jobs_total", "Jobs that have ended, by what became of them.", "kind", "op", "result"),
		jobSeconds:   histogram("job_duration_seconds", "From the creation of a Job to its end.", durations, "kind", "op"),
		stepSeconds:  histogram("step_duration_seconds", "Time of one command of the runtime.", durations, "kind", "step"),
		forceUnlocks: counter("force_unlocks_total", "Locks of dead runs that were handed to a Job to be released.", "kind"),
		readErrors:   counter("state_read_errors_total", "States that could not be read, by the reason of their condition.", "kind", "reason"),
		stateBytes:   histogram("state_bytes", "Size of states that were read, decompressed.", sizes, "kind"),
		backups:      counter("state_backups_total", "Backups of states, by what became of them.", "kind", "outcome"),
		recovered:    counter("recovery_resources_total", "Resources of killed runs that Jobs found in the journal, by their fate.", "kind", "fate"),
		leaseWaits:   counter("lease_waits_total", "Passes in which a Job could not start because of a lease, by the reason.", "kind", "reason"),
	}
}

func counter(name, help string, labels ...string) *prometheus.CounterVec {
	return prometheus.NewCounterVec(prometheus.CounterOpts{Namespace: "captf", Name: name, Help: help}, labels)
}

func histogram(name, help string, buckets []float64, labels ...string) *prometheus.HistogramVec {
	return prometheus.NewHistogramVec(prometheus.HistogramOpts{Namespace: "captf", Name: name, Help: help, Buckets: buckets}, labels)
}

func (m *Metrics) collectors() []prometheus.Collector {
	return []prometheus.Collector{m.jobs, m.jobSeconds, m.stepSeconds, m.forceUnlocks, m.readErrors, m.stateBytes, m.backups, m.leaseWaits, m.recovered}
}

// Describe implements [prometheus.Collector].
func (m *Metrics) Describe(ch chan<- *prometheus.Desc) {
	for _, c := range m.collectors() {
		c.Describe(ch)
	}
}

// Collect implements [prometheus.Collector].
func (m *Metrics) Collect(ch chan<- prometheus.Metric) {
	for _, c := range m.collectors() {
		c.Collect(ch)
	}
}

// JobEnded counts a Job that has ended, and its steps. r is the Job's result, or nil if it left
// none; took is the time from its creation to its end.
func (m *Metrics) JobEnded(o naming.Object, op naming.Op, r *result.Result, took time.Duration) {
	kind, operation := kindLabel(o.Kind), opLabel(op)
	m.jobs.WithLabelValues(kind, operation, resultLabel(r)).Inc()
	m.jobSeconds.WithLabelValues(kind, operation).Observe(took.Seconds())
	if r == nil {
		return
	}
	if d := r.Recovery; d != nil {
		for fate, n := range map[result.Fate]int{
			result.FateImported: d.Imported, result.FateFound: d.Found, result.FateRemade: d.Remade, result.FatePending: d.Pending, result.FateUnknown: d.Unknown,
		} {
			m.recovered.WithLabelValues(kind, string(fate)).Add(float64(max(n, 0)))
		}
	}
	for _, step := range r.Steps {
		m.stepSeconds.WithLabelValues(kind, stepLabel(step.Name)).Observe(time.Duration(step.Seconds).Seconds())
	}
}

// ForceUnlocked counts a stale lock that was handed to a Job to be released.
func (m *Metrics) ForceUnlocked(o naming.Object) {
	m.forceUnlocks.WithLabelValues(kindLabel(o.Kind)).Inc()
}

// StateRead records an attempt to read a state: its size, or the reason of the error. sum is nil if
// the state could not be read.
func (m *Metrics) StateRead(o naming.Object, sum *state.Summary, err error) {
	kind := kindLabel(o.Kind)
	if err != nil {
		m.readErrors.WithLabelValues(kind, reasonLabel(err)).Inc()
	}
	if sum != nil {
		m.stateBytes.WithLabelValues(kind).Observe(float64(sum.Size))
	}
}

// BackedUp counts an attempt to back up a state. made is false if there was a backup already.
func (m *Metrics) BackedUp(o naming.Object, made bool, err error) {
	outcome := "kept" // there was a backup already
	switch {
	case err != nil:
		outcome = "failed"
	case made:
		outcome = "made"
	}
	m.backups.WithLabelValues(kindLabel(o.Kind), outcome).Inc()
}

// Pruned counts n backups that were removed.
func (m *Metrics) Pruned(o naming.Object, n int) {
	m.backups.WithLabelValues(kindLabel(o.Kind), "pruned").Add(float64(n))
}

// Waited counts a pass in which a Job could not start because of a lease. It ignores any reason
// that is not a [lease.Reason], because a launcher also reports other waits.
func (m *Metrics) Waited(o naming.Object, reason string) {
	switch lease.Reason(reason) {
	case lease.WaitingForJob, lease.WaitingForOtherWriter, lease.WaitingForMachineOperations, lease.WaitingForClusterOperation:
		m.leaseWaits.WithLabelValues(kindLabel(o.Kind), reason).Inc()
	}
}

package history

import (
	"slices"
	"strconv"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/stored/jobmark"
	"github.com/captf/captf-runner/runner/naming"
)

const (
	// MaxLogs is how many logs are kept for one state.
	MaxLogs = 10
	// MaxLog is how many bytes are kept of the end of a log.
	MaxLog = 32 << 10

	// LabelLog marks the Secret with a log. Its value is the suffix of the state.
	LabelLog = "captf.io/log"

	annotationJob = "captf.io/job"
	annotationUID = "captf.io/job-uid"
	logKey        = "log"
	omittedKey    = "omitted"
)

// LogName returns the name of the Secret with the log of the Job that has this UID.
func LogName(uid string) string { return "captf-log-" + uid }

// Log is the end of a run's log, with secrets masked.
type Log struct {
	Text []byte
	// Omitted is the number of bytes that came before Text.
	Omitted int64
}

// LogMeta returns the metadata of the Secret with a run's log. It uses the run's UID, Job and Op.
func LogMeta(suffix string, r Run) metav1.ObjectMeta {
	return metav1.ObjectMeta{
		Name: LogName(r.UID), Labels: map[string]string{LabelLog: suffix},
		Annotations: map[string]string{annotationJob: r.Job, annotationUID: r.UID, jobmark.Op: string(r.Op)},
	}
}

// FromLog returns what the metadata of a log says about its run. That may be all that is left of a Job.
func FromLog(meta metav1.ObjectMeta) Run {
	a := meta.Annotations
	return Run{UID: a[annotationUID], Job: a[annotationJob], Op: naming.Op(a[jobmark.Op]), Started: meta.CreationTimestamp.UTC(), Outcome: Running}
}

// Data returns the data of the log's Secret.
func (l Log) Data() map[string][]byte {
	return map[string][]byte{logKey: l.Text, omittedKey: strconv.AppendInt(nil, l.Omitted, 10)}
}

// DecodeLog is the inverse of [Log.Data].
func DecodeLog(data map[string][]byte) Log {
	omitted, _ := strconv.ParseInt(string(data[omittedKey]), 10, 64) // the log is still useful without this number
	return Log{Text: data[logKey], Omitted: omitted}
}

// SurplusLogs returns the names of the logs that have to go before one more is added.
func SurplusLogs(logs []metav1.ObjectMeta) (names []string) {
	logs = slices.DeleteFunc(slices.Clone(logs), func(m metav1.ObjectMeta) bool { return m.Name != LogName(FromLog(m).UID) })
	slices.SortStableFunc(logs, func(a, b metav1.ObjectMeta) int { return a.CreationTimestamp.Compare(b.CreationTimestamp.Time) })
	for len(logs) >= MaxLogs {
		i := expendable(logs, func(m metav1.ObjectMeta) naming.Op { return FromLog(m).Op })
		names = append(names, logs[i].Name)
		logs = slices.Delete(logs, i, i+1)
	}
	return names
}

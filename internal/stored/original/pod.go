package original

import (
	"fmt"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

// Variables of the runner. Only a Job that a launcher has created itself has them, and an older runner ignores them.
const (
	EnvPodUID       = "CAPTF_POD_UID"
	EnvPodName      = "CAPTF_POD_NAME"
	EnvPodNamespace = "CAPTF_POD_NAMESPACE"
)

// Annotations of a Job's first config Secret. The launcher writes that Secret anew for each Job, so no record
// outlives the Job if its name is used again.
const (
	annotationJob = "captf.io/job-uid"
	// annotationSecret is the Secret's own UID. It gives away the restored pod of a backup that was taken before
	// the runner had started: that pod is not on record, and its labels still name the original Job.
	annotationSecret = "captf.io/secret-uid"
	// podPrefix is followed by the name of a pod. A Job gets a second pod if a queue suspends and resumes it.
	podPrefix = "pod.captf.io/"
)

// ConfigSecret returns the name of the Secret that has the record for the pods of a Job.
func ConfigSecret(job string) string { return job + "-config" }

// ForJob returns the annotations that bind a config Secret to its Job.
func ForJob(secret, job types.UID) map[string]string {
	return map[string]string{annotationSecret: string(secret), annotationJob: string(job)}
}

// Pod is what a runner knows about itself.
type Pod struct {
	Name string
	UID  types.UID
	Job  string
	// JobUID comes from the pod's labels, which a copy of the pod keeps.
	JobUID types.UID
}

// Record returns the annotations that bind a config Secret to the pod and its Job.
func (p Pod) Record(secret types.UID) map[string]string {
	record := ForJob(secret, p.JobUID)
	record[podPrefix+p.Name] = string(p.UID)
	return record
}

// Check returns an error if the config Secret shows that the pod is a copy, or belongs to the copy of a Job.
func (p Pod) Check(secret metav1.ObjectMeta) error {
	differs := func(key string, uid types.UID) bool {
		recorded := secret.Annotations[key]
		return recorded != "" && recorded != string(uid)
	}
	switch {
	case differs(annotationJob, p.JobUID):
		return fmt.Errorf("this pod belongs to a copy of job %s, whose original had the UID %s", p.Job, secret.Annotations[annotationJob])
	case differs(podPrefix+p.Name, p.UID), differs(annotationSecret, secret.UID), !p.namedByJob() && hasPod(secret):
		return fmt.Errorf("this pod is a copy of the pod of job %s", p.Job)
	}
	return nil
}

// namedByJob reports whether the Job controller may have chosen the pod's name.
func (p Pod) namedByJob() bool {
	const randomLength = 5
	random, ok := strings.CutPrefix(p.Name, p.Job+"-")
	return ok && len(random) == randomLength
}

func hasPod(secret metav1.ObjectMeta) bool {
	for key := range secret.Annotations {
		if strings.HasPrefix(key, podPrefix) {
			return true
		}
	}
	return false
}

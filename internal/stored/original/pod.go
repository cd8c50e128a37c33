package original

import (
	"fmt"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

// These environment variables tell the runner which pod it is in. Only a Job that a launcher has created itself has
// them.
const (
	EnvPodUID       = "CAPTF_POD_UID"
	EnvPodName      = "CAPTF_POD_NAME"
	EnvPodNamespace = "CAPTF_POD_NAMESPACE"
)

// These annotations of a Job's first config Secret record the UIDs of the originals. The launcher writes that Secret
// anew for each Job, so a later Job of the same name does not inherit them.
const (
	annotationJob = "captf.io/job-uid"
	// annotationSecret has the Secret's own UID, which differs once the Secret is restored. That reveals a pod restored
	// from a backup that was taken before the runner had started. Nothing else would: the pod's UID was not recorded
	// yet, and its labels still name the original Job.
	annotationSecret = "captf.io/secret-uid"
	// podPrefix and a pod's name form the key of the annotation with that pod's UID. There may be several, because a
	// Job gets a second pod if a queue suspends and resumes it.
	podPrefix = "pod.captf.io/"
)

// ConfigSecret returns the name of a Job's first config Secret, whose annotations record the UIDs of the Job and its
// pods.
func ConfigSecret(job string) string { return job + "-config" }

// ForJob returns the annotations for a config Secret that record the Secret's own UID and that of its Job.
func ForJob(secret, job types.UID) map[string]string {
	return map[string]string{annotationSecret: string(secret), annotationJob: string(job)}
}

// Pod identifies the pod that a runner is in, and that pod's Job.
type Pod struct {
	Name string
	UID  types.UID
	Job  string
	// JobUID comes from the pod's labels, which a copy of the pod keeps.
	JobUID types.UID
}

// Record returns the annotations for a config Secret that record the UIDs of the Secret, the pod and its Job.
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

// Package label has the labels by which the launcher finds an object's Jobs, their pods and their
// config Secrets.
package label

import (
	"strings"

	"github.com/captf/captf-runner/internal/stored/jobmark"
	"github.com/captf/captf-runner/runner/naming"
)

// Prefix starts the names of the launcher's own labels and annotations.
const Prefix = "captf.io/"

const (
	// Op is the operation of a Job and its pod. The Jobs of CAPTF's own controller lack it.
	Op = jobmark.Op
	// Config is on each Secret with the root module of a Job. Its value is the Job's name.
	Config = Prefix + "config-of"
)

// Selectors for a whole namespace.
const (
	// Managed selects what belongs to any object.
	Managed = naming.LabelManaged + "=true"
	// AllJobs selects the Jobs of every launcher.
	AllJobs = Managed + "," + Op
)

// Of returns the labels of everything that belongs to the object's Jobs. They are the labels of the state without the
// one for clusterctl move, because Jobs do not move to another cluster with the object.
func Of(o naming.Object) (map[string]string, error) {
	all, err := naming.Labels(o)
	if err != nil {
		return nil, err
	}
	delete(all, naming.LabelMove)
	return all, nil
}

// Selector selects what belongs to the object's Jobs and has all of the required labels. It may also
// match another object whose long name has the same label; the names of the Jobs tell them apart.
func Selector(o naming.Object, required ...string) (string, error) {
	all, err := Of(o)
	if err != nil {
		return "", err
	}
	terms := []string{
		Managed,
		naming.LabelOwnerKind + "=" + all[naming.LabelOwnerKind],
		naming.LabelOwnerName + "=" + all[naming.LabelOwnerName],
	}
	return strings.Join(append(terms, required...), ","), nil
}

package kubernetes

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/naming"
)

// The annotations of a pointer beside [naming.AnnotationLocation]. The pointer of an older runner lacks them.
const (
	// annotationServer is LOCATION@SERVER. An older runner may change the location and leave this annotation as it is,
	// so it counts only for the location that it names.
	annotationServer = "captf.io/state-server"
	// annotationLineage is LOCATION@LINEAGE, and counts only for its location too.
	annotationLineage = "captf.io/state-lineage"
	// annotationUnapplied is "true" until an apply of the stack has begun on that state.
	annotationUnapplied = "captf.io/state-unapplied"
)

// Tie is what a pointer records of the state in a root module's own backend. It is zero if the stack may use any state.
type Tie struct {
	// Location and Server are the Fingerprint and the Server of the backend's settings. Server is empty if it is not known.
	Location, Server string
	// Applied is true once an apply of the stack has begun on that state.
	Applied bool
	// Lineage is the state's lineage. It is recorded only while the state has resources, or seems to have lost them.
	Lineage string
}

func tieOf(annotations map[string]string) Tie {
	t := Tie{Location: annotations[naming.AnnotationLocation]}
	if t.Location == "" {
		return t
	}
	if server, isCurrent := strings.CutPrefix(annotations[annotationServer], t.Location+"@"); isCurrent {
		t.Server = server
	}
	if lineage, isCurrent := strings.CutPrefix(annotations[annotationLineage], t.Location+"@"); isCurrent {
		t.Lineage = lineage
	}
	t.Applied = annotations[annotationUnapplied] == ""
	return t
}

func (t Tie) writeTo(meta *metav1.ObjectMeta) {
	metav1.SetMetaDataAnnotation(meta, naming.AnnotationLocation, t.Location)
	delete(meta.Annotations, annotationServer)
	delete(meta.Annotations, annotationLineage)
	delete(meta.Annotations, annotationUnapplied)
	if t.Server != "" {
		meta.Annotations[annotationServer] = t.Location + "@" + t.Server
	}
	if t.Lineage != "" {
		meta.Annotations[annotationLineage] = t.Location + "@" + t.Lineage
	}
	if t.Location != "" && !t.Applied {
		meta.Annotations[annotationUnapplied] = "true"
	}
}

// mayBeAt reports whether two ties may name the same state.
func (t Tie) mayBeAt(other Tie) bool {
	return t.Location == other.Location && (t.Server == other.Server || t.Server == "" || other.Server == "")
}

// CheckUnshared returns an error if another stack of the namespace is tied to this state, in a backend of type kind.
// Each of the two stacks would replace the other's resources with its own.
func (b *Backend) CheckUnshared(ctx context.Context, kind string, wanted Tie) error {
	states, err := b.secrets.ListMetadata(ctx, metav1.ListOptions{LabelSelector: naming.LabelState + "=true"})
	if err != nil {
		return classified(fmt.Errorf("look for another stack with this state: %w", err))
	}
	for _, secret := range states.Items {
		suffix, theirs := secret.Labels[naming.LabelStateSuffix], tieOf(secret.Annotations)
		if b.isOwnPointer(secret.ObjectMeta) || !theirs.mayBeAt(wanted) {
			continue
		}
		otherServer := ""
		if theirs.Server == "" {
			otherServer = "; if it is on another server, apply it once, which records that server"
		}
		return failure.Usagef("the settings of backend %q name the state of the stack %s, whose resources this stack would replace: "+
			"give each stack a state of its own, with --backend-config or --workspace; if this stack is to take that state over, first run `%s`%s",
			kind, cmp.Or(secret.Labels[naming.LabelOwnerName], "with the suffix "+suffix), b.commandFor("forget", suffix), otherServer)
	}
	return nil
}

// isOwnPointer reports whether a Secret is this stack's. After a restore into a namespace with another name, the stack
// has a new suffix, and only the labels show that the old pointer belongs to it.
func (b *Backend) isOwnPointer(secret metav1.ObjectMeta) bool {
	hasOwnLabel := func(key string) bool { return b.labels[key] != "" && secret.Labels[key] == b.labels[key] }
	return secret.Name == naming.StateSecret(b.suffix, 0) || hasOwnLabel(naming.LabelOwnerKind) && hasOwnLabel(naming.LabelOwnerName)
}

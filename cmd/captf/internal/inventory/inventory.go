// Package inventory lists the stacks of a namespace, and finds the stack and the Cluster API cluster that a command
// line means. Every command of captf uses it, so that all resolve a name in the same way.
//
// An object, as in [naming.Object], is the identity of a stack: its kind, namespace and name. The suffix is derived
// from those, and is part of the names of the stack's Secrets and Leases. A copy is a backup or a rescue set of a
// state.
package inventory

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"

	coordinationv1 "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"

	"github.com/captf/captf-runner/internal/kube/page"
	"github.com/captf/captf-runner/runner/naming"
)

// Namespace is one namespace of a Kubernetes cluster.
type Namespace struct {
	Client kubernetes.Interface
	Name   string // empty to list all namespaces
	Captf  string // the program as the user types it, for suggested commands
}

// Entry holds the state Secrets, backups and Leases that exist for one stack.
type Entry struct {
	Suffix string
	// Object is the stack, according to the labels. Its Cluster is empty if the labels disagree about that.
	Object naming.Object
	// clusters are the Cluster API clusters that the labels name. For a stack outside any cluster, that is "".
	clusters []string
	// newest is the newest backup or rescue set whose labels name a cluster. Older ones are ignored, because they may
	// be from an earlier stack of the same name.
	newest *metav1.PartialObjectMetadata
	// Chunks are the Secrets of the state, without their data.
	Chunks []metav1.PartialObjectMetadata
	Copies map[string]bool // backups and rescue sets, by the name of the first Secret
	Lock   *coordinationv1.Lease
	Run    *coordinationv1.Lease
}

// Exact reports whether e.Suffix is derived from e.Object, the stack that the labels name. It returns false if the name
// is too long for a label, or if the Secrets were restored from another namespace.
func (e *Entry) Exact() bool { return e.belongsTo(e.Object) }

func (e *Entry) belongsTo(o naming.Object) bool {
	return o.Validate() == nil && naming.Suffix(o) == e.Suffix
}

// List lists the objects in the namespace by their labels, sorted by kind and name. It reads
// no Secret's data.
func (n Namespace) List(ctx context.Context) ([]*Entry, error) {
	found := map[string]*Entry{}
	if err := n.addSecrets(ctx, found); err != nil {
		return nil, err
	}
	if err := n.addLeases(ctx, found); err != nil {
		return nil, err
	}
	var all []*Entry
	for _, e := range found {
		all = append(all, e)
	}
	slices.SortFunc(all, (*Entry).compare)
	return all, nil
}

func (e *Entry) compare(other *Entry) int {
	a, b := e.Object, other.Object
	return cmp.Or(cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Name, b.Name), cmp.Compare(e.Suffix, other.Suffix))
}

// entryOf returns the entry in found for a namespace and a suffix, and adds it if it is missing. It takes the stack's
// kind and name from the labels in marks, until it has a pair that matches the suffix. It does not set the cluster,
// because the suffix cannot confirm that label.
func entryOf(found map[string]*Entry, namespace, suffix string, marks map[string]string) *Entry {
	key := namespace + "/" + suffix
	e := found[key]
	if e == nil {
		e = &Entry{Suffix: suffix, Object: naming.Object{Namespace: namespace}, Copies: map[string]bool{}}
		found[key] = e
	}
	if !e.Exact() && marks[naming.LabelOwnerKind] != "" {
		e.Object.Kind, e.Object.Name = naming.Kind(marks[naming.LabelOwnerKind]), marks[naming.LabelOwnerName]
	}
	return e
}

// noteCluster adds the Cluster API cluster that the labels in marks name, if any. It sets e.Object.Cluster only while
// all labels seen so far agree.
func (e *Entry) noteCluster(marks map[string]string) {
	if name, there := marks[naming.LabelCluster]; there && !slices.Contains(e.clusters, name) {
		e.clusters = append(e.clusters, name)
	}
	e.Object.Cluster = ""
	if len(e.clusters) == 1 {
		e.Object.Cluster = e.clusters[0]
	}
}

const managed = naming.LabelManaged + "=true"

// onlyMetadata is the Accept header that asks the API server to list Secrets without their data. client-go's metadata
// client does the same, but cannot be made from a clientset, which is all that the launch command is given.
const onlyMetadata = "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1,application/json"

func (n Namespace) addSecrets(ctx context.Context, found map[string]*Entry) error {
	err := page.Each(ctx, n.listSecrets, managed, page.Small, func(s *metav1.PartialObjectMetadata) { addSecret(found, *s) })
	if err != nil {
		return fmt.Errorf("list secrets: %w", err)
	}
	for _, e := range found {
		if e.newest != nil {
			e.noteCluster(e.newest.Labels)
		}
	}
	return nil
}

func (n Namespace) listSecrets(ctx context.Context, opts metav1.ListOptions) (*metav1.PartialObjectMetadataList, error) {
	list := &metav1.PartialObjectMetadataList{}
	client := n.Client.CoreV1().RESTClient()
	if client == (*rest.RESTClient)(nil) { // a fake clientset has none
		whole, err := n.Client.CoreV1().Secrets(n.Name).List(ctx, opts)
		body, _ := json.Marshal(whole) // cannot fail for API types
		return list, cmp.Or(err, json.Unmarshal(body, list))
	}
	answer := client.Get().Namespace(n.Name).Resource("secrets").VersionedParams(&opts, scheme.ParameterCodec).SetHeader("Accept", onlyMetadata).Do(ctx)
	body, _ := answer.Raw() // use answer.Error instead, which has the server's message
	return list, cmp.Or(answer.Error(), json.Unmarshal(body, list))
}

func addSecret(found map[string]*Entry, s metav1.PartialObjectMetadata) {
	if suffix := s.Labels[naming.LabelCopySuffix]; suffix != "" {
		name, _ := naming.CutPart(s.Name)
		e := entryOf(found, s.Namespace, suffix, s.Labels)
		e.Copies[name] = true
		// Ignore an empty cluster label on a backup, which may be from before the stack's cluster was known.
		if s.Labels[naming.LabelCluster] != "" && (e.newest == nil || !s.CreationTimestamp.Before(&e.newest.CreationTimestamp)) {
			e.newest = &s
		}
		return
	}
	suffix, ok := suffixOf(s.Name)
	if !ok {
		return
	}
	e := entryOf(found, s.Namespace, suffix, s.Labels)
	e.Chunks = append(e.Chunks, s)
	e.noteCluster(s.Labels)
}

func (n Namespace) addLeases(ctx context.Context, found map[string]*Entry) error {
	err := page.Each(ctx, n.Client.CoordinationV1().Leases(n.Name).List, managed, page.Small, func(l *coordinationv1.Lease) { addLease(found, l) })
	if err != nil {
		return fmt.Errorf("list leases: %w", err)
	}
	return nil
}

func addLease(found map[string]*Entry, l *coordinationv1.Lease) {
	suffix, ok := suffixOf(l.Name)
	if !ok {
		return
	}
	e := entryOf(found, l.Namespace, suffix, l.Labels)
	e.noteCluster(l.Labels)
	switch l.Name {
	case naming.LockLease(suffix):
		e.Lock = l
	case naming.RunLease(suffix):
		e.Run = l
	}
}

package launch

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/captf/captf-runner/runner/naming"
)

// awaitReaders returns the decision to wait if the pass would start the destroy of an object, or its plan, while other
// objects still read the object's outputs. Otherwise it returns nil.
func (p *pass) awaitReaders(ctx context.Context) (*Decision, error) {
	s := p.spec.Spec
	op := p.seen.Desired.Op
	destroys := p.report.Decision.Action == Start && s.Schedule.Deleting && (op == naming.Destroy || op == naming.Plan)
	if !destroys || s.OutputsTo == "" || s.Peers == nil {
		return nil, nil
	}
	peers, err := s.Peers(ctx)
	if err != nil {
		return nil, fmt.Errorf("find the readers of secret %s: %w", s.OutputsTo, err)
	}
	names := readersToAwait(s, peers)
	if len(names) == 0 {
		return nil, nil
	}
	return &Decision{Action: Wait, Reason: reasonReaders, After: leaseAfter, Message: fmt.Sprintf(
		"the destroy waits for those that depend on the outputs in Secret %s: %s; delete them, or apply them without that Secret",
		s.OutputsTo, strings.Join(names, ", "))}, nil
}

// readersToAwait returns the sorted names of the peers that read the outputs of s, directly or through others. It leaves
// out those that are being deleted and form a cycle with s, since they would wait for s in turn.
func readersToAwait(s Spec, peers []Spec) []string {
	sources := reachable(s, peers, reads)
	readers := reachable(s, peers, func(from, to Spec) bool { return reads(to, from) })
	maps.DeleteFunc(readers, func(name string, reader Spec) bool {
		_, cycle := sources[name]
		return cycle && reader.Schedule.Deleting
	})
	return slices.Sorted(maps.Keys(readers))
}

func reads(reader, source Spec) bool {
	return source.OutputsTo != "" && slices.ContainsFunc(reader.VariablesFrom, func(v VariableSource) bool { return v.Secret == source.OutputsTo })
}

// reachable returns, by name, the other peers to which a path of edges leads from start.
func reachable(start Spec, peers []Spec, edge func(from, to Spec) bool) map[string]Spec {
	found := map[string]Spec{}
	for queue := []Spec{start}; len(queue) > 0; queue = queue[1:] {
		for _, peer := range peers {
			_, seen := found[peer.Owner.Name]
			if !seen && peer.Owner.UID != start.Owner.UID && edge(queue[0], peer) {
				found[peer.Owner.Name] = peer
				queue = append(queue, peer)
			}
		}
	}
	return found
}

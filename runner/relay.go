package runner

import (
	"context"

	"github.com/captf/captf-runner/runner/internal/backend/kubernetes"
	"github.com/captf/captf-runner/runner/internal/recovery/recorder"
	"github.com/captf/captf-runner/runner/internal/state/relay"
	"github.com/captf/captf-runner/runner/naming"
)

// startRelay lets an apply that saves after each resource do so through the runner. Only a pod gets a relay: elsewhere
// a runtime can outlive a killed runner, and then needs its own backend to save the state.
func (s *setup) startRelay(ctx context.Context) error {
	cluster, inSecrets := s.backend.(*kubernetes.Backend)
	savesOften := s.request.Op == naming.Apply && s.request.Checkpoints == recorder.CheckpointsAlways
	if !inSecrets || !savesOften || !s.inPod() || !s.recorder.CanCheckpointIn(ctx, cluster) {
		return nil
	}
	started, err := relay.Listen(cluster.Relayed(s.steps.CanChunk(ctx)), s.dir, s.steps)
	if err != nil {
		relay.WarnOfNone(s.steps, err)
		return nil
	}
	s.onClose(started.Close)
	s.operation.Relay = started
	return nil
}

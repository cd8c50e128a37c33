package kubernetes

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"errors"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/runner/internal/backend"
	"github.com/captf/captf-runner/runner/internal/backend/integrity"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/state"
)

// Inspect checks whether a runtime can safely open the state. If the runner may not read the Secrets, it raises no
// objection. The runtime has the same rights, and cannot overwrite a Secret without reading it.
func (b *Backend) Inspect(ctx context.Context, dead func(*lock.Info) bool) (s backend.State, err error) {
	scan, writer, err := b.scanAtRest(ctx, dead)
	switch {
	case denied(err):
		return s, nil
	case scan == nil:
		return backend.State{Writer: writer}, err
	}
	s.Secret, s.Chunks = b.client.Namespace()+"/"+naming.StateSecret(b.suffix, 0), scan.Used
	s.First = scan.First
	switch verdict := scan.Verdict(); {
	case verdict == nil:
		s.Unwritten = scan.Used == 0
	case errors.Is(verdict, integrity.ErrDamaged):
		s.Unreadable = scan.Unreadable()
		s.Verdict = cmp.Or[error](b.checkPointer(ctx), failure.New(result.ReasonStateDamaged, "", verdict))
	default:
		s.Verdict = failure.New(result.ReasonConfig, "", verdict)
	}
	return s, nil
}

// scanAtRest returns a scan that can be relied on, or the holder of the lock who may be writing the
// state. A dead holder writes nothing.
func (b *Backend) scanAtRest(ctx context.Context, dead func(*lock.Info) bool) (scan *integrity.Scan, writer *lock.Info, err error) {
	for before := ""; ; before = scan.Version {
		if scan, err = b.state.Scan(ctx); err != nil {
			return nil, nil, err
		}
		// A single Secret is written atomically. A scan of several is consistent if their versions were the same before
		// and after a moment at which no live process held the lock.
		if scan.Used <= 1 && !errors.Is(scan.Verdict(), integrity.ErrDamaged) || scan.Version == before {
			return scan, nil, nil
		}
		holder, err := b.Holder(ctx)
		if err != nil && !denied(err) {
			return nil, nil, err
		}
		if holder != nil && !dead(holder) {
			return nil, holder, nil
		}
	}
}

func (b *Backend) SecretSize(ctx context.Context) int64 {
	secret, err := b.secrets.Get(ctx, naming.StateSecret(b.suffix, 0), metav1.GetOptions{})
	if err != nil {
		return 0
	}
	return int64(len(secret.Data[state.DataKey]))
}

func (b *Backend) SizeWarning(ctx context.Context) string {
	data, _ := b.chunk(ctx, naming.StateSecret(b.suffix, 0)) // without the state there is nothing to warn of
	return tfstate.SizeWarning(data)
}

func (b *Backend) Peek(ctx context.Context) (tfstate.Header, error) {
	data, err := b.chunk(ctx, naming.StateSecret(b.suffix, 0))
	plain, errZip := gzip.NewReader(bytes.NewReader(data))
	if err = cmp.Or(err, errZip); err != nil {
		return tfstate.Header{}, err
	}
	return tfstate.ReadHeader(plain), nil
}

// Managed returns the resources that the last [Backend.Inspect] has seen. It looks only into the first Secret, which
// costs no request.
func (b *Backend) Managed() tfstate.Managed {
	scan := b.state.Last()
	if scan == nil || scan.Used == 0 {
		return tfstate.Managed{Complete: scan != nil}
	}
	plain, err := gzip.NewReader(bytes.NewReader(scan.First))
	if err != nil {
		return tfstate.Managed{}
	}
	return tfstate.ReadManaged(plain)
}

// CanBackUp reports whether a launcher could back up the state. Call it after [Backend.Inspect]. Package state, which
// reads a state for a backup, accepts less than the runtimes do: it refuses one that is too large or has an old
// version.
func (b *Backend) CanBackUp(ctx context.Context) (bool, error) {
	scan := b.state.Last()
	if scan == nil || scan.Used == 0 {
		return true, nil
	}
	source := state.Source{Suffix: b.suffix}
	for part := range scan.Used {
		name := naming.StateSecret(b.suffix, part)
		data, err := b.chunk(ctx, name)
		if err != nil {
			return false, classified(err)
		}
		source.Chunks = append(source.Chunks, state.Chunk{Name: name, Data: data})
	}
	summary, _ := source.Read()
	return summary != nil, nil
}

func (b *Backend) Replace(ctx context.Context, compressed []byte) ([]string, error) {
	kept, err := b.state.Replace(ctx, compressed)
	return kept, classified(err)
}

// Reserve creates placeholder chunks until the state has this many. Call it after [Backend.Inspect]. It does nothing if
// there is no state yet, and fails if the lock is held. Each placeholder has one byte, because a runtime takes a chunk
// without data to mean that there is no state.
func (b *Backend) Reserve(ctx context.Context, chunks int) error {
	scan := b.state.Last()
	if scan == nil || scan.Used == 0 || scan.Used >= chunks {
		return nil
	}
	if holder, err := b.Holder(ctx); err != nil || holder != nil {
		return cmp.Or(err, lock.ErrHeld)
	}
	for part := scan.Used; part < chunks; part++ {
		if _, err := b.createVital(ctx, b.state.NewChunk(part, []byte{0})); err != nil && !apierrors.IsAlreadyExists(err) {
			return err
		}
	}
	return nil
}

var _ backend.Secrets = (*Backend)(nil)

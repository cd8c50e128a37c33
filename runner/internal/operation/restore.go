package operation

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"
	"strconv"
	"strings"

	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/runner/internal/backend"
	"github.com/captf/captf-runner/runner/internal/preparing/workdir"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/state/locking"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/internal/step/timeout"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/state"
)

// PrepareRestore assembles the backup in the working directory, and checks it before anything runs.
func PrepareRestore(from string, chunks, resources int, dir *workdir.Dir) error {
	defer debug.FreeOSMemory() // the runtime reads the state too, and needs the memory more
	state, err := readRestore(from, chunks)
	if err == nil {
		err = checkBackup(state, resources)
	}
	if err != nil {
		return fmt.Errorf("%w: restore another backup", err)
	}
	return failure.Workdir(os.WriteFile(dir.Restore(), state, 0o600))
}

// readRestore joins the chunks of a backup.
func readRestore(dir string, chunks int) ([]byte, error) {
	var compressed bytes.Buffer
	for i := range chunks {
		data, err := os.ReadFile(filepath.Join(dir, strconv.Itoa(i)))
		if err != nil {
			return nil, fmt.Errorf("chunk %d of %d: %w: put all chunks of the backup into the folder restore of --config", i, chunks, err)
		}
		compressed.Write(data)
	}
	return tfstate.Decompress(&compressed)
}

// checkBackup returns an error if the data to restore cannot be a state from a backend, so that it does not replace the
// stored state. A real state has a lineage, and has managed resources if the backup had some. An encrypted state always
// passes, because its content cannot be read.
func checkBackup(data []byte, resources int) error {
	state, _ := tfstate.Parse(data)
	if state.Encrypted {
		return nil // its content cannot be checked
	}
	switch {
	case state.Instances == nil:
		return errors.New("chunks do not contain a state of version 4")
	case state.Lineage == "":
		return errors.New("chunks contain a state without a lineage, which cannot come from a backend")
	case len(state.Instances) == 0 && resources > 0:
		return fmt.Errorf("chunks contain a state without managed resources, but the backup had %d", resources)
	}
	return nil
}

// makeRestorable runs before the init of a restore, and does nothing unless the state is kept in Secrets. It refuses a
// backup that is too large for the runtime.
//
// In three cases it writes the backup into the state's Secrets itself, and does not leave that to `state push`:
//
//   - The present state is damaged or too large. Even a forced push has to open the present state.
//   - The backup is encrypted. No push reads an encrypted file.
//   - The backup fits into its Secret only because the runner compresses better than the runtime.
//   - The present state cannot be backed up.
func (o *Operation) makeRestorable(ctx context.Context) error {
	secrets, ok := o.Backend.(backend.Secrets)
	if o.Op != naming.Restore || !ok {
		return nil
	}
	defer debug.FreeOSMemory() // the runtime needs the memory more
	plain, err := os.ReadFile(o.Dir.Restore())
	if err != nil {
		return failure.Workdir(err)
	}
	backup, _ := tfstate.Parse(plain)
	compressed := tfstate.Compress(plain)
	if len(compressed) > state.ChunkSize && !o.Steps.CanChunk(ctx) {
		return failure.New(result.ReasonStateTooLarge, step.StatePush, fmt.Errorf("the backup has %d bytes when compressed, but %w: nothing was changed; "+
			"use Terraform 1.6 or later or another backend, or make the state smaller", len(compressed), locking.ErrOneSecret))
	}
	o.noPush = backup.Encrypted || o.Locks.Outgrows(ctx, compressed)
	err = o.Locks.Check(ctx, step.Init)
	reason := failure.ReasonOf(err)
	cannotBeOpened := reason == result.ReasonStateDamaged || reason == result.ReasonStateTooLarge
	if cannotBeOpened || (err == nil && o.noPush) {
		return o.Locks.Replace(ctx, secrets, compressed)
	}
	if err != nil {
		return err
	}
	reading, cancel := timeout.BeforeStep(ctx, o.Steps.Stop)
	defer cancel()
	backedUp, err := secrets.CanBackUp(reading)
	if err != nil {
		return o.notKept(step.StatePush, fmt.Errorf("the present state could not be read, so it was not replaced: %w", err))
	}
	if backedUp {
		return nil
	}
	return o.Locks.Replace(ctx, secrets, compressed) // unlike a push, Replace keeps a copy of the present state
}

// restore pushes the backup, and checks the state afterwards.
func (o *Operation) restore(ctx context.Context) error {
	if !o.noPush {
		if _, err := o.run(ctx, pushCommand(o.Dir)); err != nil {
			return err
		}
	}
	listed, err := o.run(ctx, listCommand)
	if err != nil {
		return err
	}
	if err := checkRestored(listed.Output.Text(), o.RestoreResources); err != nil {
		return err
	}
	o.place.forgetStrayed(ctx)
	return o.Recovery.Restored(ctx, o.run)
}

// checkRestored returns an error if the output of `state list` has no managed resources, although the backup had some.
// For an encrypted backup, this is the first chance to check that.
func checkRestored(list string, resources int) error {
	if resources == 0 {
		return nil
	}
	for line := range strings.Lines(list) {
		at := strings.TrimSpace(line)
		if at != "" && !isDataSource(at) {
			return nil
		}
	}
	return failure.New(result.ReasonStateWrite, step.StateList,
		fmt.Errorf("the restored state has no managed resources, but the backup had %d: restore another backup", resources))
}

package statesrv

import (
	"context"
	"fmt"
	"io"
	"math"
	"slices"
	"strconv"

	"github.com/captf/captf-runner/internal/text/jsonscan"
)

// RestoreRequest asks to restore a version.
type RestoreRequest struct {
	Version int
	// ID is the ID of the caller's lock. It is usually "", and then the state must not be locked.
	ID string
	// Who is the caller's name for the new version's entry.
	Who string
	By  Caller
}

// Restore stores the content of an old version as a new one. The new version gets a higher serial than the newest
// version of its lineage, so that the next apply is not refused. Restore returns a [Refusal] if the old version has
// another lineage than the current one, if someone else holds the lock, or if the version was pruned. It also refuses
// an encrypted version, because the server cannot change the serial inside it.
//
// The caller needs no lock, because one compare-and-swap both checks that the state is not locked and adds the new
// version.
func (s *States) Restore(ctx context.Context, name string, req RestoreRequest) (Version, error) {
	ev := s.newEvent(ActionRestore, req.By)
	ev.LockID, ev.Who, ev.Note = clip(req.ID), clip(req.Who), fmt.Sprintf("version %d", req.Version)
	body := &bodyWriter{states: s, name: name}
	h, err := s.change(ctx, name, ev, func(h *head) (bool, error) {
		if err := mayWrite(h.Lock, req.ID, false); err != nil {
			return false, err
		}
		doc, data, err := s.restored(ctx, h, req.Version)
		if err != nil {
			return false, err
		}
		body.set(ctx, data)
		v := s.newVersion(h, doc, ev)
		v.Digest, v.Bytes, v.RestoredFrom = digestOf(data), int64(len(data)), req.Version
		if req.Who != "" {
			v.Who = clip(req.Who)
		}
		v.Operation = string(ActionRestore)
		return true, s.commit(ctx, h, v, body, ev)
	})
	body.settle(ctx, h, err)
	if err != nil {
		return Version{}, err
	}
	s.removeDisplaced(ctx, h)
	return *h.Current, nil
}

// restored returns the content of a version, with the serial that it gets as the new version.
func (s *States) restored(ctx context.Context, h *head, number int) (Document, []byte, error) {
	old, err := s.version(ctx, h, number)
	if err != nil {
		return Document{}, nil, err
	}
	switch {
	case old.Opaque:
		return Document{}, nil, conflict("version %d is encrypted by the client, so its serial cannot be changed here: "+
			"pull it, then push it with --force", number)
	case h.Current != nil && h.Current.Lineage != old.Lineage:
		return Document{}, nil, conflict("version %d has lineage %q, the current state has %q: a restore would replace another state; "+
			"to do that, pull the version and push it with --force",
			number, old.Lineage, h.Current.Lineage)
	}
	data, err := s.bytesOf(ctx, h.State, old)
	if err != nil {
		return Document{}, nil, err
	}
	serial, err := s.serialAfter(ctx, h, old)
	if err != nil {
		return Document{}, nil, err
	}
	return withSerial(data, old, serial)
}

// serialAfter returns the serial that a version gets when it is restored: one more than that of the newest version with
// the same lineage. Someone who has read that newest version may still be about to write, and must be refused. It need
// not be the current version, since the state may have been deleted, or replaced by one of another lineage.
func (s *States) serialAfter(ctx context.Context, h *head, old Version) (uint64, error) {
	serial := old.Serial
	for v, err := range s.backwards(ctx, h, 0) {
		if err != nil {
			return 0, err
		}
		if v.Lineage == old.Lineage { // if no newer version matches, old itself does
			serial = max(serial, v.Serial)
			break
		}
	}
	if serial == math.MaxUint64 {
		return 0, conflict("serial %d is the largest there is, so no version can follow it: push one with --force", serial)
	}
	return serial + 1, nil
}

func (s *States) bytesOf(ctx context.Context, name string, v Version) ([]byte, error) {
	if v.Pruned {
		return nil, goneVersion(name, v.Number)
	}
	c, err := s.open(ctx, name, v)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	return io.ReadAll(c)
}

// withSerial replaces the serial in a state's bytes, and leaves everything else as it is.
func withSerial(data []byte, old Version, serial uint64) (Document, []byte, error) {
	var from, to int
	s := jsonscan.Of(data)
	err := s.Object(func(key []byte) error {
		value, err := s.Text()
		if string(key) == "serial" {
			to = int(s.Offset())
			from = to - len(value)
		}
		return err
	})
	if err != nil || to == 0 {
		return Document{}, nil, conflict("version %d has no serial", old.Number)
	}
	data = slices.Concat(data[:from], strconv.AppendUint(nil, serial, 10), data[to:])
	doc, err := ParseDocument(data)
	if err == nil && (doc.Serial != serial || doc.Lineage != old.Lineage) {
		err = conflict("version %d has its serial or lineage in several spellings: pull it, repair it, push it", old.Number)
	}
	return doc, data, err
}

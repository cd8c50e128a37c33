package local

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/captf/captf-runner/runner/internal/preparing/workdir"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/lock"
)

// maxLockBody is the maximum size in bytes of a runtime's request for a lock.
const maxLockBody = 1 << 20

// lockNote returns the file that records the IDs of the locks that children in this working
// directory requested. It is only appended to: a child that is refused because an earlier one left
// its lock must not overwrite that lock's ID.
func lockNote(work *workdir.Dir) string { return filepath.Join(work.Path, ".lock-id") }

// noteLocks records the ID of a lock that a child requests before the server can grant it. The
// server of a local run ends with its runner, and if both are killed, nothing else shows that the
// holder of the lock is dead.
func noteLocks(next http.Handler, note, secret string, onFault func(error)) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
		if _, password, _ := request.BasicAuth(); request.Method == "LOCK" && password == secret {
			body, err := io.ReadAll(http.MaxBytesReader(w, request.Body, maxLockBody))
			if err != nil {
				http.Error(w, "the body did not arrive: "+err.Error(), http.StatusBadRequest)
				return
			}
			if info, odd := lock.ParseInfo(string(body)); odd == nil {
				if err := appendLine(note, info.ID); err != nil {
					onFault(err)
					http.Error(w, "the lock could not be recorded: "+err.Error(), http.StatusServiceUnavailable)
					return
				}
			}
			request.Body = io.NopCloser(bytes.NewReader(body))
		}
		next.ServeHTTP(w, request)
	})
}

func appendLine(path, line string) error {
	file, err := os.OpenFile(path, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	_, err = file.WriteString(line + "\n")
	return errors.Join(err, file.Close())
}

// leftLock returns the holder of the lock if a child in this working directory requested it.
func (s *Server) leftLock(ctx context.Context, work *workdir.Dir) (*lock.Info, error) {
	noted, err := os.ReadFile(lockNote(work))
	if workdir.Absent(err) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("the lock that an earlier run may have left: %w: %s", err,
			failure.OrMoreFiles(err, "make the folder "+work.Path+" and everything in it readable"))
	}
	held, err := s.states.Holder(ctx, s.Name)
	if err != nil {
		return nil, s.stateError(err)
	}
	if held == nil || !slices.Contains(strings.Fields(string(noted)), held.Info.ID) {
		return nil, nil
	}
	return &lock.Info{ID: held.Info.ID, Who: held.Info.Who, Operation: held.Info.Operation}, nil
}

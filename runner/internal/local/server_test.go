package local

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/captf/captf-runner/internal/state/home"
	"github.com/captf/captf-runner/internal/test/filetest"
	_ "github.com/captf/captf-runner/internal/test/webtest" // for parallel tests with servers
	"github.com/captf/captf-runner/runner/internal/preparing/workdir"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/result"
)

// TestLocalStateCannotBeWritten has the directory of one state on a read-only file system, while
// the directory of all states is writable.
func TestLocalStateCannotBeWritten(t *testing.T) {
	l := Home{Dir: t.TempDir(), Name: "a/vpc"}
	states := filepath.Join(l.Dir, "state")
	if err := os.Mkdir(states, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := (&Server{Home: l}).checkWritable(); err != nil {
		t.Errorf("a state that is not there yet: %v", err)
	}
	if err := os.Symlink("/sys/kernel", filepath.Join(states, home.Flat(l.Name))); err != nil {
		t.Fatal(err)
	}
	if err := (&Server{Home: l}).checkWritable(); err == nil || !strings.Contains(err.Error(), "make the folder "+l.Dir) {
		t.Errorf("a state that cannot be written: %v", err)
	}
	if left, _ := filepath.Glob(filepath.Join(states, ".tmp-*")); len(left) > 0 {
		t.Errorf("left behind: %q", left)
	}
}

// The error is simulated, because a real disk has room.
func TestExplainFullDisk(t *testing.T) {
	s, f := &Server{Home: Home{Home: home.Home{Dir: "/d"}}}, failure.New(result.ReasonBackend, "force-unlock", io.EOF)
	s.fault.Store(new(fmt.Errorf("swap head: %w", syscall.ENOSPC)))
	if s.Explain(f); f.Reason != result.ReasonDisk || !strings.Contains(f.Error(), "make room on the disk of /d") {
		t.Errorf("reason %s: %s", f.Reason, f)
	}
}

// TestUnnotedLockIsAFault checks that it is a fault of the disk if the owner of a lock cannot be
// recorded, but not if the client's request is malformed.
func TestUnnotedLockIsAFault(t *testing.T) {
	for name, row := range map[string]struct {
		body   string
		status int
		fault  error
	}{
		"nowhere to write": {`{"ID":"id-1"}`, http.StatusServiceUnavailable, os.ErrNotExist},
		"too long a body":  {strings.Repeat("x", maxLockBody+1), http.StatusBadRequest, nil},
		"no lock info":     {"x", http.StatusNotFound, nil}, // the status is from the server behind it
	} {
		l := &Server{}
		server := httptest.NewServer(noteLocks(http.NotFoundHandler(), filepath.Join(t.TempDir(), "gone", "note"), "s", func(err error) { l.fault.Store(&err) }))
		defer server.Close()
		request, err := http.NewRequestWithContext(t.Context(), "LOCK", server.URL, strings.NewReader(row.body))
		if err != nil {
			t.Fatal(err)
		}
		request.SetBasicAuth(localUser, "s")
		answer, err := server.Client().Do(request)
		if err != nil {
			t.Fatal(err)
		}
		answer.Body.Close()
		if answer.StatusCode != row.status || !errors.Is(l.Fault(), row.fault) {
			t.Errorf("%s: %s, fault %v", name, answer.Status, l.Fault())
		}
	}
}

// If the note about a dead run's lock cannot be read, the run stops, and the note stays.
func TestUnreadLockNote(t *testing.T) {
	dead := workdir.At(t.TempDir())
	w := &Workdirs{all: []*workdir.Dir{dead}}
	if err := os.Mkdir(lockNote(dead), 0o700); err != nil {
		t.Fatal(err)
	}
	if _, _, err := w.Leftovers(t.Context(), &Server{}); !errors.Is(err, syscall.EISDIR) {
		t.Errorf("error = %v, want that of the unread note", err)
	}
	if w.Tidy(t.Context(), &Server{}, true); dead.Temporary || !filetest.Exists(lockNote(dead)) {
		t.Error("the note is gone, or about to be")
	}
}

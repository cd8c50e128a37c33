package local

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/captf/captf-runner/internal/state/home"
	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/runner/internal/preparing/workdir"
	"github.com/captf/captf-runner/runner/result"
)

func TestSettled(t *testing.T) {
	state := map[string][]tfstate.Instance{"a.x": {{ID: "i-1"}, {ID: "i-2", Deposed: true}}, `a.y["k"]`: {{}}, "a.n": {{ID: "n-1"}}}
	for name, row := range map[string]struct {
		unsaved result.UnsavedResource
		want    bool
	}{
		"the state has it":            {result.UnsavedResource{Address: "a.x", Action: "create", ID: "i-2"}, true},
		"the state has another":       {result.UnsavedResource{Address: "a.x", Action: "create", ID: "i-3"}, false},
		"nobody knows its ID":         {result.UnsavedResource{Address: `a.y["k"]`, Action: "create"}, true},
		"the state has none":          {result.UnsavedResource{Address: "a.z", Action: "create"}, false},
		"an update that is not there": {result.UnsavedResource{Address: "a.z", Action: "update", ID: "i-1"}, false},
		"the state has its name":      {result.UnsavedResource{Address: "a.n", Action: "create", ID: "n-1"}, true},
		"a delete":                    {result.UnsavedResource{Address: "a.x", Action: "delete", ID: "i-9"}, true},
	} {
		if got := len(unsettled([]result.UnsavedResource{row.unsaved}, tfstate.File{Instances: state})) == 0; got != row.want {
			t.Errorf("%s: settled = %v, want %v", name, got, row.want)
		}
	}
}

// TestResultsBeside checks that a local run takes over only the results of runs that have ended. A
// new, empty result is skipped: its run has not locked it yet, and would find it locked by this
// one.
func TestResultsBeside(t *testing.T) {
	own := filepath.Join(t.TempDir(), "vpc.json")
	beside := func(document string) string {
		path, err := newBeside(own)
		if err := errors.Join(err, os.WriteFile(path, []byte(document), 0o600)); err != nil {
			t.Fatal(err)
		}
		return path
	}
	ended, living := beside("{}"), beside("{}")
	beside("") // just created
	lock, err := workdir.Flock(living, workdir.ErrInUse)
	if err != nil {
		t.Fatal(err)
	}
	defer lock.Close()
	if err := os.WriteFile(resultStem(ended)+"-result.json", []byte("{}"), 0o600); err != nil {
		t.Fatal(err)
	}
	found, err := resultsBeside(own)
	if diff := cmp.Diff([]string{ended}, found); diff != "" || err != nil {
		t.Errorf("results (-want +got): %v\n%s", err, diff)
	}
}

// If the report of an earlier run cannot be read, this run's result must not replace it.
func TestUnreadInheritance(t *testing.T) {
	dir := filetest.PublicDir(t)
	if _, err := new(Results).inheritFrom(dir); !errors.Is(err, syscall.EISDIR) {
		t.Errorf("a result that cannot be read: %v", err)
	}
	where := filepath.Join(dir, "closed", "rescued-x.tfstate")
	filetest.Put(t, where, "{}")
	if err := os.Chmod(filepath.Dir(where), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.Chmod(filepath.Dir(where), 0o700) })
	filetest.AsNobody(func() {
		r := new(Results)
		if err := r.inheritState(&result.State{Where: where}); !errors.Is(err, fs.ErrPermission) {
			t.Errorf("a state in a folder that cannot be searched: %v, told of: %+v", err, r.earlier.State)
		}
	})
}

func TestUnreadResults(t *testing.T) {
	filetest.WantUnread(t, func(dir string) error { _, err := resultsBeside(filepath.Join(dir, "vpc.json")); return err })
}

// The lists of earlier runs are removed once nothing is unsaved any more. Other files are left alone.
func TestSettledListsGo(t *testing.T) {
	for _, unsaved := range []*result.Unsaved{nil, {Count: 1}} {
		dir := filetest.Tree(t, map[string]string{"results/m-changes-1.json": "{}", "m-changes-2.json": "{}"})
		r := Results{Home: Home{Home: home.Home{Dir: dir}}, lists: []string{dir + "/results/m-changes-1.json", dir + "/m-changes-2.json"}}
		r.Prune(&result.Result{Unsaved: unsaved})
		if listed, other := filetest.Exists(r.lists[0]), filetest.Exists(r.lists[1]); listed != (unsaved != nil) || !other {
			t.Errorf("unsaved = %v: the list is there: %t, that of another place: %t", unsaved, listed, other)
		}
	}
}

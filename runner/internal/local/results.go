package local

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"

	"github.com/captf/captf-runner/internal/state/home"
	"github.com/captf/captf-runner/runner/internal/preparing/workdir"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/internal/reporting/report"
	"github.com/captf/captf-runner/runner/result"
)

// Results is the default result file of a module. It carries from run to run what would otherwise be
// forgotten: where a state is that could not be saved, and which resources may be in no saved state.
// In a Job, this is up to whoever started it. A run with its own --result never opens it.
type Results struct {
	Home   Home
	Report *report.Report
	Log    *slog.Logger

	path    string
	claimed *os.File
	earlier report.Earlier
	taken   []string // results whose content is in this run's own result now
	lists   []string // lists of the changes that those runs were about to make
}

const resultExt = ".json"

// Open claims the file, and starts the report in it. If another run has it, this run uses a file next
// to it: what a run reports about unsaved resources must not be overwritten.
func (r *Results) Open() (err error) {
	folder := r.Home.shortDir()
	r.path = filepath.Join(folder, resultsDir, home.Flat(r.Home.Name)+resultExt)
	if err := os.MkdirAll(filepath.Dir(r.path), 0o700); err != nil {
		const or = ", or start the run in another folder"
		return failure.File(fmt.Errorf("%w: a local run keeps its files in %s", err, folder), "make it writable"+or, "make room on its disk"+or)
	}
	switch r.claimed, err = workdir.Flock(r.path, workdir.ErrInUse); {
	case err == nil:
		err = r.inherit()
	case errors.Is(err, workdir.ErrInUse):
		if r.path, err = newBeside(r.path); err == nil {
			r.Log.Info("another run of this module is active: this one writes its own result file", "result", r.path)
			r.claimed, err = workdir.Flock(r.path, workdir.ErrInUse)
		}
	}
	if err != nil {
		return failure.File(fmt.Errorf("result file %s: %w", r.path, err),
			"make the folder "+folder+" and everything in it writable, or name a file with --result", "make room on the disk of "+folder)
	}
	r.earlier.Journal = true
	r.Report.Earlier(r.earlier)
	return r.Report.Open(result.Continue, r.path)
}

// Close releases the claim.
func (r *Results) Close() { _ = r.claimed.Close() } // harmless for nil

// Store returns the place for the run's documents. Those of a result in it are named after that.
func (r *Results) Store() report.Store {
	stem := home.Flat(r.Home.Name)
	if r.path != "" {
		stem = filepath.Base(resultStem(r.path))
	}
	return report.Folder(filepath.Join(r.Home.Dir, resultsDir), stem+"-", r.path != "")
}

// Prune removes what the final result has made needless. Call it only once that is written: what does
// not fit into a partial one is stored nowhere else yet.
func (r *Results) Prune(final *result.Result) {
	for _, path := range r.taken {
		_ = os.Remove(path)
		_ = os.Remove(resultStem(path) + "-" + string(report.FullResult) + resultExt)
	}
	for _, path := range r.lists {
		if final.Unsaved == nil && filepath.Dir(path) == filepath.Join(r.Home.Dir, resultsDir) {
			_ = os.Remove(path)
		}
	}
}

// resultStem returns the path of a result without its extension. The names of related documents
// start with it.
func resultStem(path string) string { return strings.TrimSuffix(path, resultExt) }

// newBeside creates an empty file for one run next to a result.
func newBeside(path string) (string, error) {
	file, err := os.CreateTemp(filepath.Dir(path), filepath.Base(resultStem(path))+workdir.BesideMark+"*"+resultExt)
	if err != nil {
		return path, err
	}
	return file.Name(), file.Close()
}

// resultsBeside returns the results of ended runs that ran next to another one. The result of a
// running one is locked. An empty result is left alone: it may have just been created and not
// locked yet, and its run would find it locked.
func resultsBeside(path string) ([]string, error) {
	stem := filepath.Base(resultStem(path))
	found, err := workdir.List(filepath.Dir(path), stem+workdir.BesideMark, resultExt)
	if err != nil {
		return nil, err
	}
	var ended []string
	for _, beside := range found {
		if strings.Contains(strings.TrimPrefix(filepath.Base(beside), stem), "-") {
			continue // another document of that run
		}
		switch over, err := hasEnded(beside); {
		case err != nil:
			return nil, err
		case over:
			ended = append(ended, beside)
		}
	}
	return ended, nil
}

// hasEnded reports whether the run that wrote this result has ended.
func hasEnded(beside string) (bool, error) {
	info, err := os.Stat(beside)
	if workdir.Absent(err) || err == nil && info.Size() == 0 {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	lock, err := workdir.Flock(beside, workdir.ErrInUse)
	if errors.Is(err, workdir.ErrInUse) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	return true, lock.Close()
}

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
	taken   []string // the files of earlier results whose content is now in this run's result
	lists   []string // the files that list the changes which those earlier runs were about to make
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

// Store returns the place for the run's further documents, such as its list of changes. Their names start with that of
// the result file.
func (r *Results) Store() report.Store {
	stem := home.Flat(r.Home.Name)
	if r.path != "" {
		stem = filepath.Base(resultStem(r.path))
	}
	return report.Folder(filepath.Join(r.Home.Dir, resultsDir), stem+"-", r.path != "")
}

// Prune removes the earlier results and lists of changes that the final result has taken over. Call it only after the
// final result is written, because a partial result may lack some of their content.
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

// resultsBeside returns the result files next to path that belong to concurrent runs which have ended. A running one
// holds a lock on its file. An empty file is skipped: its run may not have locked it yet, and would fail if this check
// held the lock.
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

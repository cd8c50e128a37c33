package runner

import (
	"log/slog"
	"os"
	"sync"

	"github.com/captf/captf-runner/runner/lock"
	"github.com/captf/captf-runner/runner/redact"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/runtime"
)

// report is the result so far, with related data and the file that it is written to.
type report struct {
	log    *slog.Logger
	redact *redact.Redactor

	mu sync.Mutex // guards the fields up to file while a step runs
	*result.Result
	earlier *result.Unsaved // unsaved resources of earlier local runs, see inherit
	listed  string          // location of the list of the step's changes

	file    *result.File // nil until it is opened, and in a dry run
	claimed *os.File     // lock on the default result of a local run
	saver   saver

	outputs map[string]runtime.Value // outputs and drifted are for the summary of a local run
	drifted map[string]string        // see runtime.Output.Drifted
}

// update changes the result under the lock. While a step runs, its output and requests about the
// lock change the result concurrently.
func (rp *report) update(change func(*result.Result)) {
	rp.mu.Lock()
	defer rp.mu.Unlock()
	change(rp.Result)
}

// begin starts writing the result to a file. If the first write fails, it closes the file.
func (rp *report) begin(file *result.File) error {
	rp.file = file
	err := rp.write(true)
	if err != nil {
		_ = file.Close()
		rp.file = nil
	}
	return err
}

// save writes the current result, marked as partial.
func (rp *report) save() {
	if err := rp.write(true); err != nil {
		rp.log.Error("the result could not be written", "error", err)
	}
}

// saveSoon is like save, for what may happen many times within a moment.
func (rp *report) saveSoon() { rp.saver.soon(rp.save) }

func (rp *report) write(partial bool) error {
	if rp.file == nil {
		return nil
	}
	rp.mu.Lock()
	defer rp.mu.Unlock()
	return rp.file.Write(rp.cleaned(), partial)
}

// close closes the result file and releases the claim on it.
func (rp *report) close() {
	if rp.file != nil {
		_ = rp.file.Close()
	}
	_ = rp.claimed.Close() // harmless for nil
}

// record adds a step to the result and saves it.
func (rp *report) record(name string, exit runtime.Exit, attempt int) {
	s := result.Step{
		Name: name, Exit: exit.Code, Signal: exit.SignalName(), MaxRSSKiB: exit.MaxRSSKiB,
		Seconds: result.Seconds(exit.Duration),
	}
	rp.update(func(res *result.Result) {
		if attempt > 1 {
			s.Attempts = attempt
			if last := len(res.Steps) - 1; res.Steps[last].Name == name { // earlier attempts may not have started
				res.Steps = res.Steps[:last]
			}
		}
		res.Steps = append(res.Steps, s)
	})
	rp.save()
}

func setHolder(l *result.Lock, info lock.Info) {
	l.ID, l.Who, l.Operation, l.Created = info.ID, info.Who, info.Operation, info.CreatedText
}

// setHolder adds the holder of the lock to the result; nil means that the lock is free.
func (rp *report) setHolder(info *lock.Info) {
	if info == nil {
		info = &lock.Info{}
	}
	rp.update(func(res *result.Result) { setHolder(res.Lock, *info) })
}

// holder returns the holder of the lock according to the result.
func (rp *report) holder() lock.Info {
	l := rp.Lock
	return lock.Info{ID: l.ID, Who: l.Who, Operation: l.Operation, CreatedText: l.Created}
}

package failure

import (
	"errors"
	"fmt"
	"io/fs"
	"syscall"

	"github.com/captf/captf-runner/internal/text/shell"
	"github.com/captf/captf-runner/runner/result"
)

// Hints is the advice that differs between a Job and a person's machine.
type Hints struct {
	Module  string // the advice if there is no module
	Runtime string // the advice if there is no runtime
	Init    string // the advice if init rejects the configuration
	Unread  string // the advice if a state that could not be saved cannot be read either
	NoDiff  string // the flag with which an apply does not plan separately for its diff
	// IsLocal is true for a run that no launcher can repeat, so that a state command needs the runner itself.
	IsLocal bool
	// DeadHolder says how to release a lock whose holder is dead.
	DeadHolder string
	// DiskFull is the advice if the disk of the working directory is full.
	DiskFull string
	// Whereabouts says where a state is that could not be saved in its backend, and what to do with it.
	Whereabouts func(saved result.Saved, where string) string
	// LeftLock says what to do about a lock that the run could not release.
	LeftLock func(id string) string

	// Program and Recover are set only under wrap. They are the name by which the script calls the runtime, and the
	// command that explains this state's journal.
	Program, Recover string
}

// Either returns the words for a run under wrap, or those for any other run. The caller of a runtime has neither the flags
// and operations of captf-runner run, nor a launcher, a stack or a result file.
func (h Hints) Either(usual, underWrap string) string {
	if h.Program != "" {
		return underWrap
	}
	return usual
}

// Explain returns the command that shows what a log has masked.
func (h Hints) Explain() string { return h.Either("captf doctor STACK", h.Recover) }

// StateCommand returns the command that runs verb, such as untaint, for an address. If mask would hide a part of that
// address, the command has a placeholder, and the text says where to find the real one.
func (h Hints) StateCommand(verb, at string, mask func(string) string) string {
	start := "`" + h.Either("captf launch exec STACK --", h.Program) + " " + verb
	if h.IsLocal {
		start = "this command with `--op exec -- " + verb
	}
	if mask(at) != at {
		return start + " ADDRESS` (the address is masked here: see `" + h.Explain() + "`)"
	}
	return start + " " + shell.Quote(at) + "`"
}

// The advice for someone who has started the runner, and so can give it flags.
const (
	ForceUnlock  = "give its ID with --force-unlock"
	OtherWorkdir = "make room, or name another directory with --workdir"
)

// RuntimeUnlock is the advice for a dead holder's lock that no flag of the runner can release.
const RuntimeUnlock = "release it with the runtime's force-unlock"

// File adds advice to the error of a file operation. The argument hint is the usual advice, and the argument full is
// the advice for a full disk. Too many open files get the advice of [OrMoreFiles].
func File(err error, hint, full string) error {
	if DiskFull(err) {
		hint = full
	}
	return fmt.Errorf("%w: %s", err, OrMoreFiles(err, hint))
}

// Workdir returns the error for a problem with the working directory. Launchers of other releases know its words.
// It returns nil for nil.
func Workdir(err error) error {
	if err == nil {
		return nil
	}
	if path, ok := err.(*fs.PathError); ok && path.Op == "openfdat" { // os.RemoveAll reports the name of a system call
		err = &fs.PathError{Op: "open", Path: path.Path, Err: path.Err}
	}
	return workdirError{File(fmt.Errorf("workdir: %w", err), "make it and everything in it writable, or name another directory with --workdir",
		"make room on its disk, or name a directory on another one with --workdir")}
}

type workdirError struct{ error }

// Unwrap skips the advice.
func (e workdirError) Unwrap() error { return errors.Unwrap(e.error) }

// ForScript gives the error of [Workdir] a remedy that fits wrap, which has no flag for the directory. It returns any
// other error unchanged.
func ForScript(err error) error {
	if inner, isOne := errors.AsType[workdirError](err); isOne {
		return File(inner.Unwrap(), "make it and everything in it writable", "make room on its disk")
	}
	return err
}

// Config returns the error for a rendered root that cannot be read.
func Config(err error) error {
	return fmt.Errorf("config: %w: %s", err, OrMoreFiles(err, "name a readable directory with the rendered root with --config; for a root module of your own, give --root or --local"))
}

// Module returns the error for a module that cannot be read.
func Module(err error) error {
	return fmt.Errorf("module: %w: %s", err, OrMoreFiles(err, "make the module readable, or name another with --module"))
}

// OrMoreFiles returns hint, the advice for an error, unless the process has too many open files.
func OrMoreFiles(err error, hint string) string {
	if errors.Is(err, syscall.EMFILE) {
		return "raise the limit of open files (ulimit -n)"
	}
	return hint
}

// DiskFull reports whether err is due to a full disk or quota.
func DiskFull(err error) bool {
	return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)
}

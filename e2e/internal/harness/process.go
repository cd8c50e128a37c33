package harness

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
)

// Process is a process found in /proc.
type Process struct {
	PID     int
	command string
}

func (p Process) String() string { return strconv.Itoa(p.PID) + " " + p.command }

// ProcessesIn returns the processes whose working directory is in this folder. That is everything
// that a run starts: runtimes, their providers, and what provisioners have left.
func ProcessesIn(dir string) []Process {
	return processes(func(proc string) bool {
		cwd, err := os.Readlink(filepath.Join(proc, "cwd"))
		return err == nil && (cwd == dir || strings.HasPrefix(cwd, dir+"/"))
	})
}

// ChildrenOf returns the children of a process.
func ChildrenOf(pid int) []Process {
	return processes(func(proc string) bool {
		_, parent := statOf(proc)
		return parent == strconv.Itoa(pid)
	})
}

// Paused reports whether a signal such as SIGSTOP holds the process.
func (p Process) Paused() bool {
	state, _ := statOf(filepath.Join("/proc", strconv.Itoa(p.PID)))
	return state == "T"
}

// Waits reports whether all threads of a process are sleeping. A thread that is waiting for a processor does not count
// as sleeping.
func Waits(pid int) bool {
	threads, _ := filepath.Glob(filepath.Join("/proc", strconv.Itoa(pid), "task", "*"))
	return !slices.ContainsFunc(threads, func(thread string) bool {
		state, _ := statOf(thread)
		return state != "S"
	})
}

// statOf returns the state and the parent's PID of a process or a thread, given its folder in /proc. Both results are
// empty if it has ended.
func statOf(proc string) (state, parent string) {
	stat, _ := os.ReadFile(filepath.Join(proc, "stat"))
	fields := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
	if len(fields) < 2 {
		return "", ""
	}
	return fields[0], fields[1]
}

func processes(wanted func(proc string) bool) []Process {
	entries, _ := filepath.Glob("/proc/[0-9]*")
	var found []Process
	for _, proc := range entries {
		if !wanted(proc) {
			continue
		}
		pid, _ := strconv.Atoi(filepath.Base(proc))
		command, _ := os.ReadFile(filepath.Join(proc, "cmdline"))
		found = append(found, Process{pid, strings.TrimSpace(strings.ReplaceAll(string(command), "\x00", " "))})
	}
	return found
}

// Kill sends SIGKILL to one process.
func (p Process) Kill(t *testing.T) {
	t.Helper()
	if err := syscall.Kill(p.PID, syscall.SIGKILL); err != nil && !errors.Is(err, syscall.ESRCH) {
		t.Fatal(err)
	}
}

// KillTree kills a process and its descendants, as the end of a pod does. Each is stopped first, so that none sees
// another die: a runtime that outlives its runner saves its state and unlocks it.
func KillTree(pid int) {
	_ = syscall.Kill(pid, syscall.SIGSTOP)
	for _, child := range ChildrenOf(pid) {
		KillTree(child.PID)
	}
	_ = syscall.Kill(pid, syscall.SIGKILL)
}

// Memory reads a field of a process's status, in KiB.
func Memory(pid int, field string) (int, error) {
	status, err := os.ReadFile(filepath.Join("/proc", strconv.Itoa(pid), "status"))
	if err != nil {
		return 0, err
	}
	_, after, _ := strings.Cut(string(status), field+":")
	number, _, _ := strings.Cut(strings.TrimSpace(after), " ")
	return strconv.Atoi(number)
}

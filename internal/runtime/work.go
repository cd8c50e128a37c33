package runtime

import (
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/captf/captf-runner/internal/proc"
)

// Work is what each process of the running command has done so far, by process ID, according to
// /proc. Comparing two of them shows whether anything was done in between.
type Work map[int]Done

// Done is what a process has done so far.
type Done struct {
	Bytes int64         // bytes read and written, including sockets; 0 if the kernel does not say
	CPU   time.Duration // user and system time

	Plugin bool // the process is a provider
}

// The most I/O and CPU time that processes may use and still count as idle. A process that waits for an answer still
// keeps its connection alive and collects garbage.
const (
	idleBytes = 4 << 10
	idleCPU   = time.Second
)

// WorkSoFar returns the work of the running command and of everything that it has started: the
// process groups of this process's children.
func WorkSoFar() Work {
	stats, groups := map[int]procStat{}, map[int]bool{}
	for _, pid := range processes() {
		s := statOf(pid)
		stats[pid] = s
		groups[pid] = s.parent == os.Getpid()
	}
	work := Work{}
	for pid, s := range stats {
		if groups[s.group] {
			work[pid] = Done{Bytes: bytesOf(pid), CPU: s.cpu, Plugin: proc.IsPlugin(pid)}
		}
	}
	return work
}

// HasPlugin reports whether a provider is running.
func (w Work) HasPlugin() bool {
	for _, done := range w {
		if done.Plugin {
			return true
		}
	}
	return false
}

// Idle reports whether the processes have only waited between an earlier measurement, its argument, and w. It returns
// false if no process is visible.
func (w Work) Idle(since Work) bool {
	if len(w) == 0 {
		return false
	}
	var bytes int64
	var cpu time.Duration
	for pid, now := range w {
		bytes += now.Bytes - since[pid].Bytes
		cpu += now.CPU - since[pid].CPU
	}
	return bytes < idleBytes && cpu < idleCPU
}

// bytesOf returns the number of bytes that a process has read and written.
func bytesOf(pid int) (sum int64) {
	for line := range strings.Lines(proc.Read(pid, "io")) {
		name, number, _ := strings.Cut(strings.TrimSpace(line), ": ")
		if n, err := strconv.ParseInt(number, 10, 64); err == nil && (name == "rchar" || name == "wchar") {
			sum += n
		}
	}
	return sum
}

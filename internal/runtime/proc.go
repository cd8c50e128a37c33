package runtime

import (
	"strconv"
	"strings"
	"time"

	"github.com/captf/captf-runner/internal/proc"
)

func procFile(pid int, name string) string { return "/proc/" + strconv.Itoa(pid) + "/" + name }

// procStat is the content of /proc/PID/stat. It is zero for a process that is gone.
type procStat struct {
	parent, group int
	paused        bool          // the process is stopped by a signal such as SIGSTOP
	cpu           time.Duration // user and system
}

// tick is the unit of CPU times in /proc, on every architecture.
const tick = 10 * time.Millisecond

// statOf parses the fields after the command's name, which is in parentheses and may contain
// anything.
func statOf(pid int) procStat {
	text := proc.Read(pid, "stat")
	fields := strings.Fields(text[strings.LastIndexByte(text, ')')+1:])
	if len(fields) < 13 {
		return procStat{}
	}
	number := func(i int) int { n, _ := strconv.Atoi(fields[i]); return n }
	return procStat{parent: number(1), group: number(2), paused: fields[0] == "T", cpu: time.Duration(number(11)+number(12)) * tick}
}

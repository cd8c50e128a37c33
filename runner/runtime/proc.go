package runtime

import (
	"bytes"
	"os"
	"strconv"
	"strings"
	"time"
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
	stat, err := os.ReadFile(procFile(pid, "stat"))
	if err != nil {
		return procStat{}
	}
	text := string(stat)
	fields := strings.Fields(text[strings.LastIndexByte(text, ')')+1:])
	if len(fields) < 13 {
		return procStat{}
	}
	number := func(i int) int { n, _ := strconv.Atoi(fields[i]); return n }
	return procStat{parent: number(1), group: number(2), paused: fields[0] == "T", cpu: time.Duration(number(11)+number(12)) * tick}
}

// pluginCookie is a variable in the environment of a provider, which shows the provider that a
// runtime has started it.
const pluginCookie = "TF_PLUGIN_MAGIC_COOKIE="

func isPlugin(pid int) bool {
	environ, _ := os.ReadFile(procFile(pid, "environ"))
	return bytes.Contains(append([]byte{0}, environ...), []byte("\x00"+pluginCookie))
}

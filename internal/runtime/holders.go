package runtime

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/proc"
)

// Holder is a process that has a file open which it inherited from the runner, see
// [Runtime.Inherited].
type Holder struct {
	PID  int
	Name string // name of the executable

	parent int
	plugin bool
}

// HoldersOf returns the processes that have the file open, except for the calling one. It finds
// only processes of the same user in the same PID namespace, and only on Linux.
func HoldersOf(file string) []Holder {
	var all []Holder
	for _, pid := range processes() {
		if pid != os.Getpid() && hasOpen(pid, file) {
			all = append(all, newHolder(pid))
		}
	}
	return all
}

// hasOpen reports whether a process has the file open, which may be given by a path with links. It
// returns false for a process that this user may not inspect.
func hasOpen(pid int, file string) bool {
	wanted, err := os.Stat(file)
	if err != nil {
		return false
	}
	links, _ := filepath.Glob(procFile(pid, "fd/*"))
	return slices.ContainsFunc(links, func(link string) bool {
		open, err := os.Stat(link)
		return err == nil && os.SameFile(open, wanted)
	})
}

func newHolder(pid int) Holder {
	return Holder{PID: pid, Name: strings.TrimSpace(proc.Read(pid, "comm")), parent: statOf(pid).parent, plugin: proc.IsPlugin(pid)}
}

// EndPlugins kills those holders of a file that are providers without a runtime, and returns them.
// They would never end by themselves, and nobody receives their results.
func EndPlugins(file string) []Holder {
	holders := HoldersOf(file)
	alive := map[int]bool{}
	for _, h := range holders {
		alive[h.PID] = true
	}
	var ended []Holder
	for _, h := range holders {
		if h.plugin && !alive[h.parent] && h.kill(file) {
			ended = append(ended, h)
		}
	}
	return ended
}

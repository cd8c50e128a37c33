package input

import (
	"fmt"
	"io/fs"
	"path"
	"strconv"
	"strings"
)

// minRoom is the available memory, in bytes, from which the runtime and its providers may use more memory to run
// faster.
const minRoom = 4 << 30

// collectorSettings returns GOGC and GOMEMLIMIT values that make the runtime and its providers collect garbage less
// often. A large provider spends much of its start on that. The argument room is the available memory in bytes.
// GOMEMLIMIT, at half of that, holds back a process with a large heap. It returns nil if there is less than [minRoom],
// or if the user has set either variable.
func collectorSettings(environ []string, room int64) map[string]string {
	if room < minRoom || Getenv(environ, "GOGC") != "" || Getenv(environ, "GOMEMLIMIT") != "" {
		return nil
	}
	return map[string]string{"GOGC": "400", "GOMEMLIMIT": strconv.FormatInt(room/2, 10)}
}

// memoryRoom returns the least of the machine's available memory and the limits of this process's cgroups, in bytes. It
// is 0 unless the given file system has the files of Linux.
func memoryRoom(system fs.FS) (room int64) {
	read := func(name ...string) string {
		data, _ := fs.ReadFile(system, path.Join(name...))
		return strings.TrimSpace(string(data))
	}
	_, available, _ := strings.Cut(read("proc/meminfo"), "MemAvailable:")
	_, _ = fmt.Sscan(available, &room)
	room <<= 10
	for line := range strings.FieldsSeq(read("proc/self/cgroup")) {
		_, rest, _ := strings.Cut(line, ":")
		controller, group, _ := strings.Cut(rest, ":")
		file, limits := map[string]string{"": "memory.max", "memory": "memory.limit_in_bytes"}[controller]
		// Walk up to the top, which is where a container sees its own limit.
		for below := ""; limits && group != below; below, group = group, path.Dir(group) {
			if limit, err := strconv.ParseInt(read("sys/fs/cgroup", controller, group, file), 10, 64); err == nil {
				room = min(room, limit)
			}
		}
	}
	return room
}

package input

import (
	"testing"
	"testing/fstest"
)

func TestCollectorSettings(t *testing.T) {
	const gib, eight = "1073741824\n", "8589934592\n"
	for name, tt := range map[string]struct{ cgroup, file, limit, env, want string }{
		"no limit":            {"0::/", "memory.max", "max\n", "", "8589934592"},
		"a wide limit":        {"0::/", "memory.max", eight, "", "4294967296"},
		"a tight limit":       {"0::/", "memory.max", gib, "", ""},
		"that of a parent":    {"0::/a/b", "a/memory.max", gib, "", ""},
		"version 1, in a pod": {"4:memory:/kubepods/a\n1:cpu:/", "memory/memory.limit_in_bytes", gib, "", ""},
		"the user's GOGC":     {"0::/", "memory.max", eight, "GOGC=50", ""},
		"the user's limit":    {"0::/", "memory.max", eight, "GOMEMLIMIT=1GiB", ""},
	} {
		room := memoryRoom(fstest.MapFS{
			"proc/meminfo":             {Data: []byte("MemFree: 1 kB\nMemAvailable:   16777216 kB\n")},
			"proc/self/cgroup":         {Data: []byte(tt.cgroup)},
			"sys/fs/cgroup/" + tt.file: {Data: []byte(tt.limit)},
		})
		if got := collectorSettings([]string{tt.env}, room); got["GOMEMLIMIT"] != tt.want {
			t.Errorf("%s: %v, want a limit of %q", name, got, tt.want)
		}
	}
	if room := memoryRoom(fstest.MapFS{}); room != 0 {
		t.Errorf("%d bytes on another system", room)
	}
}

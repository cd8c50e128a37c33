package cmd

import (
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// arrows maps each package of the library to the packages of this module that it links. It keeps
// the dependencies one-way, and limits what users of a single package have to vendor.
var arrows = map[string][]string{
	"naming":       nil,
	"result":       nil,
	"event":        {"result"},
	"journal":      {"internal/address", "internal/atomicfile"},
	"review":       {"result"},
	"lease":        {"internal/absent", "naming"},
	"lock":         {"internal/absent", "internal/lazyregexp", "result"},
	"state":        {"internal/envelope", "internal/jsonscan", "naming", "result"},
	"metrics":      {"internal/absent", "internal/envelope", "internal/jsonscan", "lease", "naming", "result", "state"},
	"state/chunks": {"event", "internal/absent", "internal/envelope", "internal/jsonscan", "internal/lazyregexp", "lock", "naming", "result", "state", "state/internal/page"},
	"state/backup": {"event", "internal/absent", "internal/envelope", "internal/jsonscan", "internal/lazyregexp", "internal/shell", "lock", "naming", "result", "state", "state/chunks", "state/internal/page"},
	"launch": {"event", "internal/absent", "internal/address", "internal/approval", "internal/atomicfile", "internal/attachment", "internal/envelope", "internal/gitsource", "internal/history", "internal/history/store", "internal/jobmark", "internal/jsonscan", "internal/lazyregexp", "internal/ownoutputs", "internal/passenv", "internal/plural",
		"internal/runflag", "internal/shell", "internal/statecmd", "internal/trust", "internal/upsert", "journal",
		"launch/internal/events", "launch/internal/jobspec", "launch/internal/label", "launch/internal/orphan", "launch/internal/reader", "launch/internal/requirement", "launch/internal/rootstore",
		"launch/internal/slots", "launch/internal/vars",
		"lease", "lock", "naming", "result", "review", "state", "state/backup", "state/chunks", "state/internal/page"},
	"kube":    {"internal/viaproxy"},
	"explain": {"internal/address", "internal/envelope", "internal/jsonscan", "internal/lazyregexp", "internal/plural", "internal/table", "naming", "redact", "result", "state"},
}

// TestArrows keeps the library's packages apart. Only launch and kube may link client-go:
// controller authors bring their own clients. Packages that need no API server link nothing from
// Kubernetes.
func TestArrows(t *testing.T) {
	for name, want := range arrows {
		t.Run(name, func(t *testing.T) {
			var got []string
			for _, path := range deps(t, "./"+name) {
				inner, isOurs := strings.CutPrefix(path, ours+"/")
				switch {
				case isOurs && inner != "runner/"+name:
					got = append(got, strings.TrimPrefix(inner, "runner/"))
				case strings.HasPrefix(path, "k8s.io/client-go/") && name != "launch" && name != "kube":
					t.Errorf("it links %s", path)
				case strings.HasPrefix(path, "k8s.io/") && slices.Contains([]string{"naming", "result", "event", "state"}, name):
					t.Errorf("it links %s", path)
				}
			}
			slices.Sort(got)
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("packages of ours (-allowed +linked):\n%s", diff)
			}
		})
	}
}

// layers has the parts of a run, lowest first. Each may link only those before it, so no part knows
// Options, and none that runs a step knows which backend it has, or that the run is local.
var layers = []string{
	"passenv", "reach", "setting", "failure", "timeout", "graph", "tfstate", "debuglog", "provider", "object", "console", "logtail", "report", "workdir", "input", "planhash", "home", "mirror", "backend",
	"step", "providercache", "checkout", "source", "locking", "rescue", "search", "matching", "remainder", "resume", "recorder", "writeonly", "recovery", "operation", "integrity", "backend/kubernetes", "backend/http",
	"outputs", "ownbackend", "local",
}

func TestLayers(t *testing.T) {
	for i, name := range layers {
		for _, path := range deps(t, "./internal/"+name) {
			if part, isPart := strings.CutPrefix(path, ours+"/runner/internal/"); isPart && !slices.Contains(layers[:i+1], part) {
				t.Errorf("%s links %s", name, part)
			}
		}
	}
}

// deps lists the packages that a package of the library links.
func deps(t *testing.T, pkg string) []string {
	t.Helper()
	list := exec.Command("go", "list", "-deps", pkg)
	list.Dir = "../runner"
	list.Stderr = os.Stderr
	out, err := list.Output()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}
	dependOn(t, "../runner/"+pkg)
	return strings.Fields(string(out))
}

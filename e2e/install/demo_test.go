//go:build matrix

package install

import (
	"errors"
	"go/build"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/internal/test/tools"
)

func TestDemoWarnsOfNothing(t *testing.T) {
	cache, cacheErr := os.UserCacheDir()
	config, configErr := os.UserConfigDir()
	if err := errors.Join(cacheErr, configErr); err != nil {
		t.Fatal(err)
	}
	home := filetest.Tree(t, map[string]string{".terraformrc": "", ".tofurc": ""})
	demo := exec.CommandContext(t.Context(), "make", "-C", tools.Root(t), "demo")
	// Go and the tools keep their real folders, or they would be downloaded and compiled again.
	demo.Env = append(os.Environ(), "HOME="+home, "XDG_CACHE_HOME="+cache, "XDG_CONFIG_HOME="+config, "GOPATH="+build.Default.GOPATH)
	out, err := demo.CombinedOutput()
	if err != nil || strings.Contains(string(out), "level=WARN") {
		t.Errorf("make demo: %v\n%s", err, out)
	}
}

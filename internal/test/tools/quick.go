package tools

import (
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"testing"

	"github.com/captf/captf-runner/internal/text/shell"
)

// quickRuntimes maps the path of each runtime to its *build.
var quickRuntimes sync.Map

// Quick returns the path of a runtime, and with -short that of a script which starts it without TLS to its providers.
// The keys and the handshake of each start of a provider are a third or more of a small plan's processor time.
// The runner does not see the variable, so it runs as it does for users.
func Quick(tb testing.TB, runtime string) string {
	tb.Helper()
	if !testing.Short() {
		return runtime
	}
	once, _ := quickRuntimes.LoadOrStore(runtime, &build{})
	b := once.(*build)
	b.once.Do(func() { b.path, b.err = writeQuick(runtime) })
	if b.err != nil {
		tb.Fatal(b.err)
	}
	return b.path
}

func writeQuick(runtime string) (string, error) {
	dir, err := TempDir("runtime")
	if err != nil {
		return "", err
	}
	script := filepath.Join(dir, filepath.Base(runtime))
	// Not sh, which drops a variable such as TF_TOKEN_host:443.
	text := "#!/bin/bash\nTF_DISABLE_PLUGIN_TLS=1 exec " + shell.Quote(runtime) + ` "$@"` + "\n"
	return script, writeScript(script, text)
}

func writeScript(path, text string) error {
	// A child that another test forks meanwhile would hold the file open, and a start would fail as "text file busy".
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	return os.WriteFile(path, []byte(text), 0o755)
}

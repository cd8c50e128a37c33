package tools

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/captf/captf-runner/internal/text/shell"
)

// Quick takes the path of tofu or terraform. With -short, it returns the path of a script that starts that runtime
// without TLS to its providers. Without -short, it returns the path unchanged. The keys and the handshake of each start
// of a provider take a third or more of a small plan's processor time.
//
// The script sets TF_DISABLE_PLUGIN_TLS itself, so the runner does not see that variable, and behaves as it does for
// users.
func Quick(tb testing.TB, runtime string) string {
	tb.Helper()
	if !testing.Short() {
		return runtime
	}
	return once(tb, runtime, func() (string, error) { return writeQuick(runtime) })
}

func writeQuick(runtime string) (string, error) {
	dir, err := TempDir("runtime")
	if err != nil {
		return "", err
	}
	script := filepath.Join(dir, filepath.Base(runtime))
	// The script needs bash, because sh drops variables with names such as TF_TOKEN_host:443.
	text := "#!/bin/bash\nTF_DISABLE_PLUGIN_TLS=1 exec " + shell.Quote(runtime) + ` "$@"` + "\n"
	return script, writeScript(script, text)
}

func writeScript(path, text string) error {
	// A child that another test forks meanwhile would hold the file open, and a start would fail as "text file busy".
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	return os.WriteFile(path, []byte(text), 0o755)
}

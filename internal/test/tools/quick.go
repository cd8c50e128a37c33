package tools

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/captf/captf-runner/internal/text/shell"
)

// imageName is the file name of both tofu and terraform in our images. Under another name, a test would miss a rule
// that depends on the name.
const imageName = "runtime"

// Quick takes the path of tofu or terraform, and returns a path that starts it under the name that it has in our images.
// With -short, that is a script, which also turns off TLS to the providers. The keys and the handshake of each start of a
// provider take a third or more of a small plan's processor time.
//
// The script sets TF_DISABLE_PLUGIN_TLS itself, so the runner does not see that variable, and behaves as it does for
// users.
func Quick(tb testing.TB, runtime string) string {
	tb.Helper()
	return once(tb, runtime, func() (string, error) {
		link, err := linkAsInImage(runtime)
		if err != nil || !testing.Short() {
			return link, err
		}
		return writeQuick(link)
	})
}

func linkAsInImage(runtime string) (string, error) {
	dir, err := TempDir("captf")
	if err != nil {
		return "", err
	}
	link := filepath.Join(dir, imageName)
	return link, os.Symlink(runtime, link)
}

func writeQuick(runtime string) (string, error) {
	dir, err := TempDir("quick")
	if err != nil {
		return "", err
	}
	script := filepath.Join(dir, imageName)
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

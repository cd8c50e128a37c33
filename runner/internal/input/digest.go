package input

import (
	"crypto/sha256"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/captf/captf-runner/internal/lazyregexp"
	"github.com/captf/captf-runner/runner/internal/workdir"
	"github.com/captf/captf-runner/runner/root"
)

var (
	// dataFile matches the files from which a module commonly takes its values.
	dataFile = lazyregexp.New(`\.(tfvars|json|ya?ml|csv|tftpl|tpl)$`)
	// choosing matches the variables that give the root a value, or tell a provider where to work.
	choosing = lazyregexp.New(`^(TF_VAR_|\w+_(REGION|PROFILE|PROJECT|SUBSCRIPTION_ID)=)`)
)

// Digest returns a hash of the configuration, data files and variables of the root and the modules that it
// calls. Different salts keep a reader from telling that two runs had the same secrets.
func (r *Root) Digest(salt string) string {
	hash := sha256.New()
	fmt.Fprintln(hash, salt)
	dirs := root.Tree{"": r.dir.Root}
	maps.Copy(dirs, r.tree)
	for _, call := range slices.Sorted(maps.Keys(dirs)) {
		paths, _ := workdir.List(dirs[call], "", "")
		for _, path := range paths {
			if name := filepath.Base(path); !workdir.IsGenerated(name) && (root.IsConfig(name) || dataFile().MatchString(name)) {
				fmt.Fprintf(hash, "%q %q %x\n", call, name, sumOf(path))
			}
		}
	}
	for _, pair := range r.runtime.Env.Vars {
		if choosing().MatchString(pair) {
			fmt.Fprintf(hash, "%q\n", pair)
		}
	}
	return fmt.Sprintf("%x", hash.Sum(nil)[:16])
}

// sumOf returns nil for anything but a readable file. The runtime reports that, if it needs the file.
func sumOf(path string) []byte {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() { // opening a pipe would wait for a writer
		return nil
	}
	file, err := os.Open(path)
	if err != nil {
		return nil
	}
	defer file.Close()
	hash := sha256.New()
	_, _ = io.Copy(hash, file)
	return hash.Sum(nil)
}

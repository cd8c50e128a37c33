package input

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/captf/captf-runner/runner/internal/workdir"
	"github.com/captf/captf-runner/runner/root"
)

// Digest returns a hash of the configuration files and variables of the root and the modules that it
// calls. Different salts keep a reader from telling that two runs had the same secrets.
func (r *Root) Digest(salt string) string {
	hash := sha256.New()
	fmt.Fprintln(hash, salt)
	tree, _ := root.Installed(r.dir.Root, r.dir.Data()) // InspectModules has reported an error
	dirs := root.Tree{"": r.dir.Root}
	maps.Copy(dirs, tree)
	for _, call := range slices.Sorted(maps.Keys(dirs)) {
		paths, _ := workdir.List(dirs[call], "", "")
		for _, path := range paths {
			if name := filepath.Base(path); root.IsConfig(name) && !workdir.IsGenerated(name) || call == "" && root.IsAutoLoaded(name) {
				content, _ := os.ReadFile(path) // the runtime reports a file that cannot be read
				fmt.Fprintf(hash, "%q %q %x\n", call, name, sha256.Sum256(content))
			}
		}
	}
	for _, pair := range r.runtime.Env.Vars {
		if strings.HasPrefix(pair, "TF_VAR_") {
			fmt.Fprintf(hash, "%q\n", pair)
		}
	}
	return fmt.Sprintf("%x", hash.Sum(nil)[:16])
}

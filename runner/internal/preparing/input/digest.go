package input

import (
	"crypto/sha256"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/captf/captf-runner/internal/text/lazyregexp"
	"github.com/captf/captf-runner/runner/internal/preparing/workdir"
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
	r.hashFiles(hash, func(name string) bool { return root.IsConfig(name) || dataFile().MatchString(name) })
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

// ConfigDigest returns a hash of the configuration files, and of the strings and numbers in the variables. Unlike
// [Root.Digest] it leaves out secret and ephemeral variables, which each run may get anew, and the way in which a
// variable is given.
func (r *Root) ConfigDigest(salt string) string {
	hash := sha256.New()
	fmt.Fprintln(hash, salt)
	r.hashFiles(hash, root.IsConfig)
	// The run has read all of these before.
	ephemeral, _ := r.Ephemeral()
	files, _ := readAutoLoaded(r.dir.Root)
	var values root.Inputs
	for _, file := range append(files, r.fromEnvironment(r.runtime.Env.Vars)...) {
		_ = values.Add(file)
	}
	for _, name := range values.Names() {
		if !r.sensitive(name) && !slices.Contains(ephemeral, name) {
			leaves := slices.Sorted(slices.Values(values.Leaves(name)))
			fmt.Fprintf(hash, "%q %q\n", name, slices.Compact(leaves))
		}
	}
	return fmt.Sprintf("%x", hash.Sum(nil)[:16])
}

// hashFiles adds those files of the root and its modules whose names count.
func (r *Root) hashFiles(hash io.Writer, counts func(name string) bool) {
	dirs := root.Tree{"": r.dir.Root}
	maps.Copy(dirs, r.tree)
	for _, call := range slices.Sorted(maps.Keys(dirs)) {
		paths, _ := workdir.List(dirs[call], "", "")
		for _, path := range paths {
			name := filepath.Base(path)
			if !workdir.IsGenerated(name) && counts(name) {
				fmt.Fprintf(hash, "%q %q %x\n", call, name, sumOf(path))
			}
		}
	}
}

package input

import (
	"bytes"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/files/atomicfile"
	"github.com/captf/captf-runner/internal/text/lazyregexp"
	"github.com/captf/captf-runner/runner/internal/preparing/workdir"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
)

var providerVersion = lazyregexp.New(`^[^\s/="]+/[\w-]+/[\w-]+=\d[\w.+-]*$`)

// PinProviders adds the SOURCE=VERSION pairs of --provider-version to the root module's lock file, unless that file has
// the provider already. The argument mirrored is true if the given mirror is the only source of providers. A version
// that the mirror lacks is then not pinned.
func (r *Root) PinProviders(pairs []string, mirror string, mirrored bool) error {
	locked := r.dir.Providers()
	r.pins = map[string]string{}
	for _, pair := range pairs {
		if !providerVersion().MatchString(pair) {
			return failure.Usagef("--provider-version %q: want HOST/NAMESPACE/TYPE=VERSION", pair)
		}
		source, version, _ := strings.Cut(pair, "=")
		switch {
		case slices.Contains(locked, source):
		case mirrored && !mirrorHas(mirror, source, version):
			// Only warn: whoever has rebuilt the image has chosen its provider versions, and must still be able to
			// destroy.
			r.console.Warn("the mirror lacks the pinned version of a provider, so init chooses another", "provider", source, "version", version)
		default:
			r.console.Info("pinned a provider; a lock file in the root overrides that", "provider", source, "version", version)
			r.pins[source] = version
		}
	}
	if len(r.pins) == 0 {
		return nil
	}
	own, err := os.ReadFile(r.dir.LockFile())
	if err != nil && !workdir.Absent(err) {
		return failure.Module(err)
	}
	r.ownLock = own
	return r.writePins()
}

// UnpinRejected removes the pins that do not meet a version constraint, according to what a failed init has
// printed. It reports whether there were any. The entries of the root's own lock file stay.
func (r *Root) UnpinRejected(printed string) (bool, error) {
	unwrapped := strings.Join(strings.Fields(printed), " ")
	before := len(r.pins)
	for source, version := range r.pins {
		if strings.Contains(unwrapped, "locked provider "+source+" "+version+" does not match") {
			r.console.Warn("the configuration rules out the pinned version of a provider, so init chooses another", "provider", source, "version", version)
			delete(r.pins, source)
		}
	}
	if len(r.pins) == before {
		return false, nil
	}
	return true, r.writePins()
}

func (r *Root) writePins() error {
	text := slices.Clone(r.ownLock)
	for _, source := range slices.Sorted(maps.Keys(r.pins)) {
		text = fmt.Appendf(text, "\nprovider %q {\n  version = %q\n}\n", source, r.pins[source])
	}
	// The file is replaced, because it may be a link to the user's own.
	return failure.Workdir(atomicfile.Write(r.dir.LockFile(), bytes.NewReader(text), 0o600))
}

// mirrorHas reports whether a filesystem mirror has a version of a provider, as a folder or as an archive.
func mirrorHas(mirror, source, version string) bool {
	entries, _ := os.ReadDir(filepath.Join(mirror, source)) // init reports a provider that it cannot find
	return slices.ContainsFunc(entries, func(entry os.DirEntry) bool {
		return entry.Name() == version || strings.Contains(entry.Name(), "_"+version+"_")
	})
}

package providercache

import (
	"bytes"
	"cmp"
	"maps"
	"os"
	"slices"
	"strconv"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/captf/captf-runner/internal/files/atomicfile"
	"github.com/captf/captf-runner/internal/files/hclfile"
)

// lockFile is a root's .terraform.lock.hcl.
type lockFile struct {
	text []byte
	pins map[string]pin // by HOST/NAMESPACE/TYPE
}

// pin is the entry of one provider in a lock file. It is zero if the file has none.
type pin struct {
	version string
	hashes  []string
	list    int // the byte offset in the file just after the "[" of hashes
}

// allows reports whether the runtime would accept an unpacked package with this version and checksum. With a lock file
// that was made on another platform it accepts none, because that file has only the checksum of this platform's zip
// archive.
func (p pin) allows(version, hash string) bool {
	return p.version == "" || p.version == version && (len(p.hashes) == 0 || slices.Contains(p.hashes, hash))
}

// receipt returns the name of the marker file which records that a runtime has verified a download of the package
// against this pin.
func (p pin) receipt() string {
	return receiptPrefix + digest(append(slices.Sorted(slices.Values(p.hashes)), p.version)...)
}

// readLockFile reads a lock file. It ignores errors, because init reports them.
func readLockFile(path string) lockFile {
	text, _ := os.ReadFile(path)
	return parseLockFile(text)
}

func parseLockFile(text []byte) lockFile {
	l := lockFile{text: text, pins: map[string]pin{}}
	file, diagnostics := hclsyntax.ParseConfig(text, "", hcl.InitialPos)
	if diagnostics.HasErrors() {
		return l
	}
	for _, block := range file.Body.(*hclsyntax.Body).Blocks {
		if block.Type == "provider" && len(block.Labels) == 1 {
			l.pins[block.Labels[0]] = parsePin(block.Body.Attributes)
		}
	}
	return l
}

func parsePin(attributes hclsyntax.Attributes) (p pin) {
	if version := attributes["version"]; version != nil {
		p.version = hclfile.Literal(version.Expr)
	}
	if hashes := attributes["hashes"]; hashes != nil {
		if list, ok := hashes.Expr.(*hclsyntax.TupleConsExpr); ok {
			p.list = list.OpenRange.End.Byte
			for _, hash := range list.Exprs {
				p.hashes = append(p.hashes, hclfile.Literal(hash))
			}
		}
	}
	return p
}

// add writes the lock file to path with one more checksum for each provider in hashes, as the runtime does after it has
// verified a download.
func (l lockFile) add(path string, hashes map[string]string) error {
	if len(hashes) == 0 {
		return nil
	}
	return atomicfile.Write(path, bytes.NewReader(l.with(hashes)), 0o600)
}

// restore undoes what was added to the file since it was read.
func (l lockFile) restore(path string) error {
	if l.text == nil {
		return os.RemoveAll(path)
	}
	return atomicfile.Write(path, bytes.NewReader(l.text), 0o600)
}

func (l lockFile) with(hashes map[string]string) []byte {
	text := slices.Clone(l.text)
	lastFirst := func(a, b string) int { return cmp.Compare(l.pins[b].list, l.pins[a].list) }
	for _, provider := range slices.SortedFunc(maps.Keys(hashes), lastFirst) {
		text = slices.Insert(text, l.pins[provider].list, []byte(strconv.Quote(hashes[provider])+",")...)
	}
	return text
}

package reach

import (
	"bytes"
	"cmp"
	"iter"
	"os"
	"path/filepath"
	"slices"

	"github.com/captf/captf-runner/internal/files/root"
)

// Mentions is the text of all configuration files and variable values. It is searched for the names of files that an
// apply may read although the plan has not, such as a template whose arguments are not known yet, or the files of a
// chart.
type Mentions []byte

// MentionsIn returns the mentions of the modules in these folders, and of a text with the values of the variables.
func MentionsIn(modules iter.Seq[string], values []byte) (Mentions, error) {
	text := slices.Clone(values)
	for _, dir := range slices.Compact(slices.Sorted(modules)) {
		entries, err := os.ReadDir(dir)
		if err != nil {
			return nil, err
		}
		for _, entry := range entries {
			if root.IsConfig(entry.Name()) {
				content, _ := os.ReadFile(filepath.Join(dir, entry.Name())) // the runtime reports a file that it cannot read
				text = append(text, content...)
			}
		}
	}
	return text, nil
}

// Has reports whether a text occurs anywhere.
func (m Mentions) Has(text string) bool { return bytes.Contains(m, []byte(text)) }

// File reports whether the configuration may refer to a file: some string ends with the file's extension, or with its
// whole name if it has none. Only the end is compared, because the start of a name is often computed.
func (m Mentions) File(name string) bool {
	end := cmp.Or(filepath.Ext(name), name)
	return m.Has(end+`"`) || m.Has(end+`\"`)
}

// Folder reports whether some string in the configuration has this name as an element of a path.
func (m Mentions) Folder(name string) bool {
	return m.Has(`"`+name+`"`) || m.Has(`"`+name+`/`) || m.Has(`/`+name+`"`) || m.Has(`/`+name+`/`) || m.Has(`/`+name+`\"`)
}

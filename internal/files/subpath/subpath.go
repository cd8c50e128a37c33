// Package subpath tells whether one path lies within another.
package subpath

import "path/filepath"

// Contains reports whether path is dir, or is below it. It goes by the names alone, so it follows no
// link, and both must be absolute or relative to the same folder.
func Contains(dir, path string) bool {
	relative, err := filepath.Rel(dir, path)
	return err == nil && filepath.IsLocal(relative)
}

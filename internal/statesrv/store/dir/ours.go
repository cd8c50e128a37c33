package dir

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"strings"
)

// ours returns an error for a directory that is not a store, such as a root module, because its files would be taken
// for states. It accepts a directory that is empty or has a usersFile. It also accepts one that has a state, because a
// copy of a store may lack the files whose names start with a dot.
func ours(root *os.Root) error {
	entries, err := fs.ReadDir(root.FS(), ".")
	if err != nil {
		return err
	}
	// Look only after the listing: another server may have opened the directory meanwhile, and begun its first state.
	if _, err := root.Lstat(usersFile); err == nil {
		return nil
	}
	other := ""
	for _, e := range entries {
		name := e.Name()
		switch {
		case strings.HasPrefix(name, "."), name == "lost+found": // lost+found belongs to the file system
		case hasRecord(root, name):
			return nil
		case other == "":
			other = name
		}
	}
	if other != "" {
		return fmt.Errorf("it has %q and no state: this is another directory, or one that holds other things; "+
			"give a directory that is new, empty or of states alone", other)
	}
	return nil
}

// hasRecord reports whether a directory looks like that of a state, or is the one for the test records of store.Prove.
func hasRecord(root *os.Root, dir string) bool {
	for _, file := range []string{"head.json", "versions.json"} {
		if info, err := root.Lstat(path.Join(dir, file)); err == nil && info.Mode().IsRegular() {
			return true
		}
	}
	return dir == "%probe"
}

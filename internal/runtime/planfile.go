package runtime

import (
	"archive/zip"
	"cmp"
	"errors"
	"io/fs"
)

// ErrOpaquePlan means that only the runtime can read a saved plan, because it is encrypted.
var ErrOpaquePlan = errors.New("the saved plan is encrypted")

// PlannedStates returns the two states in a saved plan: before and after its refresh. Its moves
// and imports have taken effect in both. The layout of the file is not documented; `make matrix` tests it.
func PlannedStates(file string) (before, after []byte, err error) {
	archive, err := zip.OpenReader(file)
	if errors.Is(err, zip.ErrFormat) {
		return nil, nil, ErrOpaquePlan
	}
	if err != nil {
		return nil, nil, err
	}
	defer archive.Close()
	before, errBefore := fs.ReadFile(archive, "tfstate-prev")
	after, errAfter := fs.ReadFile(archive, "tfstate")
	return before, after, cmp.Or(errBefore, errAfter)
}

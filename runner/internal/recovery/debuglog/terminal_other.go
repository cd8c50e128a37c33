//go:build !linux

package debuglog

import (
	"errors"
	"os"
)

func openTerminal() (master, terminal *os.File, err error) {
	return nil, nil, errors.New("the log can be read only on Linux")
}

package input

import (
	"testing"

	"github.com/captf/captf-runner/internal/filetest"
)

func TestUnreadVariables(t *testing.T) {
	filetest.WantUnread(t, func(dir string) error { _, err := readAutoLoaded(dir); return err })
}

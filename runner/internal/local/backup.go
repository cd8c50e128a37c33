package local

import (
	"context"
	"fmt"
	"path/filepath"

	"github.com/captf/captf-runner/internal/state/home"
	"github.com/captf/captf-runner/internal/text/shell"
)

// Backup says how to get the present state back. It copies nothing, because the server keeps every version.
func (s *Server) Backup(ctx context.Context, _ func() ([]byte, error)) (where string, err error) {
	if !s.Holds() {
		return "", nil
	}
	page, err := s.states.Versions(ctx, s.Name, 0, 1)
	if err != nil || len(page.Versions) == 0 {
		return "", err
	}
	number := fmt.Sprint(page.Versions[0].Number)
	return fmt.Sprintf("version %s: %s", number, shell.Join("statesrv", "restore", "--data", filepath.Join(s.Dir, home.States), s.Name, "--version", number)), nil
}

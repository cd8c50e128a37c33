package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/captf/captf-runner/internal/files/atomicfile"
	"github.com/captf/captf-runner/runner/result"
)

// copySelf implements captf-runner copy DEST, which copies this executable. An init container runs it to put the runner
// on a shared volume, so that the image of the main container need not have the runner.
func copySelf(args []string, stdout, stderr io.Writer) int {
	switch {
	case len(args) == 1 && isHelp(args[0]):
		fmt.Fprint(stdout, usage)
		return result.ExitDone
	case len(args) != 1 || args[0] == "" || strings.HasPrefix(args[0], "-"):
		fmt.Fprintln(stderr, "captf-runner copy: give one destination: captf-runner copy DEST")
		return result.ExitUsage
	}
	self, err := os.Executable()
	if err == nil {
		err = installFile(self, args[0])
	}
	if err != nil {
		fmt.Fprintf(stderr, "captf-runner copy: to %s: %v; name a file in an existing, writable folder\n", args[0], err)
		return result.ExitFailed
	}
	return result.ExitDone
}

// installFile copies an executable atomically: at any moment, dest is either the old file or the
// whole new one. If dest is a directory, the copy goes into it under its own name.
func installFile(from, dest string) error {
	if info, err := os.Stat(dest); err == nil && info.IsDir() {
		dest = filepath.Join(dest, filepath.Base(from))
	}
	if info, err := os.Stat(dest); err == nil && !info.Mode().IsRegular() {
		return errors.New("it is not a regular file") // the rename would replace a device with the copy
	}
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer in.Close()
	return atomicfile.Write(dest, in, 0o755)
}

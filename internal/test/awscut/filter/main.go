// Command filter copies the standard error of the aws provider to its own, with the bodies truncated by package awscut.
package main

import (
	"bufio"
	"os"
	"os/signal"
	"syscall"

	"github.com/captf/captf-runner/internal/test/awscut"
)

func main() {
	signal.Ignore(os.Interrupt, syscall.SIGTERM) // if the filter ended before the provider, the provider's next write would fail
	lines := bufio.NewReader(os.Stdin)
	for {
		line, err := lines.ReadBytes('\n')
		_, _ = os.Stderr.Write(awscut.Entry(line)) // the runtime may have been killed
		if err != nil {
			return
		}
	}
}

package sandbox

import (
	"errors"

	"github.com/captf/captf-runner/internal/text/lazyregexp"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/result"
)

// The runtime may have wrapped these lines. They have the words of Go, of git and ssh, and of the runner.
var (
	unreached = lazyregexp.New(`no\s+such\s+host|dial\s+tcp:\s+lookup\s|Could\s+not\s+resolve\s+host|does not reach the API server`)
	rejected  = lazyregexp.New(`\bUnauthorized\b|provide\s+credentials`)
)

// AdviceForDocker returns what a person can do about an error that the Job itself may not have had, or "".
func AdviceForDocker(err error) string {
	f, failed := errors.AsType[*failure.Error](err)
	if !failed {
		return ""
	}
	switch said := err.Error() + "\n" + result.Plain(f.Tail); {
	case unreached().MatchString(said):
		return "docker has only the network of your machine: captf debug --pod repeats the Job inside the cluster"
	case rejected().MatchString(said):
		return "the Job's tokens last for an hour: if they have expired, run captf debug again, and keep your edits with cp -a OLD_FOLDER/work NEW_FOLDER"
	}
	return ""
}

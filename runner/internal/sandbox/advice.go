package sandbox

import (
	"errors"

	"github.com/captf/captf-runner/internal/text/lazyregexp"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/result"
)

// These match the errors of Go, git, ssh and the runner for an unreachable host and for rejected credentials. The
// runtime may have wrapped the lines.
var (
	unreached = lazyregexp.New(`no\s+such\s+host|dial\s+tcp:\s+lookup\s|Could\s+not\s+resolve\s+host|does not reach the API server`)
	rejected  = lazyregexp.New(`\bUnauthorized\b|provide\s+credentials`)
)

// AdviceForDocker returns advice for an error that may come only from running the Job's image under docker, such as a
// missing cluster network or an expired token. It returns "" for any other error.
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

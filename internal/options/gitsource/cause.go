package gitsource

import (
	"regexp"
	"strings"

	"github.com/captf/captf-runner/internal/text/lazyregexp"
)

// Cause is why a git command has failed, either when the runner fetched a root module, or when Terraform fetched a
// module.
type Cause int

// The causes of a git failure that [CauseOf] recognises.
const (
	Unknown Cause = iota
	DiskFull
	NoSSH
	HostKey
	KeyRefused
	TokenRefused
	NoRef
	NoRepository
	Redirected
	Unanswered // a network or server error; the only cause that may go away by itself
)

// causes has what git, curl, ssh and the usual servers say about a failure. The first match counts,
// because a refusal is often followed by the words of a broken connection.
var causes = []struct {
	cause Cause
	said  func() *regexp.Regexp
}{
	{DiskFull, lazyregexp.New(`No space left on device|Disk quota exceeded`)},
	{NoSSH, lazyregexp.New(`ssh: (command )?not found|cannot run ssh|No user exists for uid`)},
	{HostKey, lazyregexp.New(`Host key verification failed`)},
	{KeyRefused, lazyregexp.New(`Permission denied \(`)},
	{TokenRefused, lazyregexp.New(`Authentication failed|could not read (Username|Password)|returned error: 40[13]`)},
	{NoRef, lazyregexp.New(`couldn't find remote ref|not our ref|unadvertised object|Needed a single revision|invalid refspec`)},
	{NoRepository, lazyregexp.New(`(?i)repository ('.*' )?not found|does not appear to be a git repository|project .* could not be found`)},
	{Redirected, lazyregexp.New(`returned error: 30\d`)},
	{Unanswered, lazyregexp.New(`(?i)returned error: (5\d\d|408|429)|HTTP (5\d\d|408|429)|could not resolve (host|proxy)|failed to connect|couldn't connect|` +
		`connection (refused|reset|closed)|closed by remote host|timed out|not responding|is unreachable|no route to host|operation too slow|broken pipe|` +
		`empty reply|early EOF|unexpected disconnect|hung up unexpectedly|transfer closed|not closed cleanly|non-properly terminated|unexpected eof|SSL_ERROR_SYSCALL`)},
}

// CauseOf finds the cause of a failure in git's error output. It ignores line breaks, because Terraform may have
// wrapped the lines.
func CauseOf(said string) Cause {
	said = strings.Join(strings.Fields(said), " ")
	for _, c := range causes {
		if c.said().MatchString(said) {
			return c.cause
		}
	}
	return Unknown
}

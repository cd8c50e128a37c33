package checkout

import (
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/captf/captf-runner/internal/gitsource"
	"github.com/captf/captf-runner/internal/lazyregexp"
	"github.com/captf/captf-runner/runner/internal/failure"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/runtime"
)

var (
	errNoRef = errors.New("the repository has no such branch, tag or commit: correct the ref of --root")
	errNoSSH = errors.New("git over SSH needs ssh in the image, and an entry for the Job's user in /etc/passwd")
)

// causes has what git, curl, ssh and the usual servers say about a failure. The first match counts,
// because a refusal is often followed by the words of a broken connection.
var causes = []struct {
	said   func() *regexp.Regexp
	reason result.Reason
	advice error
}{
	{lazyregexp.New(`No space left on device|Disk quota exceeded`), result.ReasonDisk,
		errors.New("the disk of the working directory is full: make room, or name another directory with --workdir")},
	{lazyregexp.New(`ssh: (command )?not found|cannot run ssh|No user exists for uid`), result.ReasonConfig, errNoSSH},
	{lazyregexp.New(`Host key verification failed`), result.ReasonCredentials,
		errors.New("the server's host key is not one of " + gitsource.EnvKnownHosts + ": find out why, and correct that")},
	{lazyregexp.New(`Permission denied \(`), result.ReasonCredentials,
		errors.New("the server refused the login: give a key without a passphrase that may read the repository, as " + gitsource.EnvSSHKey)},
	{lazyregexp.New(`Authentication failed|could not read (Username|Password)|returned error: 40[13]`), result.ReasonCredentials,
		errors.New("the server refused the login: check the URL, and give a token that may read the repository as " + gitsource.EnvToken + ", which goes only to the root's host")},
	{lazyregexp.New(`couldn't find remote ref|not our ref|unadvertised object|Needed a single revision|invalid refspec`), result.ReasonUsage, errNoRef},
	{lazyregexp.New(`(?i)repository ('.*' )?not found|does not appear to be a git repository|project .* could not be found`), result.ReasonUsage,
		errors.New("there is no such repository, or this login may not see it: correct --root or the login")},
	{lazyregexp.New(`returned error: 30\d`), result.ReasonUsage,
		errors.New("the server redirects, and a token does not follow: give the repository's present URL, which usually ends in .git")},
	{lazyregexp.New(`(?i)returned error: (5\d\d|408|429)|HTTP (5\d\d|408|429)|could not resolve (host|proxy)|failed to connect|couldn't connect|` +
		`connection (refused|reset|closed)|closed by remote host|timed out|not responding|is unreachable|no route to host|operation too slow|broken pipe|` +
		`empty reply|early EOF|unexpected disconnect|hung up unexpectedly|transfer closed|not closed cleanly|non-properly terminated|unexpected eof|SSL_ERROR_SYSCALL`),
		result.ReasonRegistry, errors.New("the server did not answer: try again later")},
}

// maxQuote is how many bytes of git's message an error quotes.
const maxQuote = 600

// explain returns the failure of a command of git that has said this.
func explain(source gitsource.Source, command string, exit runtime.Exit, said string) *failure.Error {
	reason, advice := result.ReasonConfig, fmt.Errorf("git %s ended with %d", command, exit.Code)
	for _, c := range causes {
		if c.said().MatchString(said) {
			reason, advice = c.reason, c.advice
			break
		}
	}
	switch {
	case exit.SignalName() == "SIGKILL":
		reason, advice = result.ReasonKilled, errors.New("git was killed, probably for using too much memory: raise the limit")
	case command == "submodule" && reason == result.ReasonUsage:
		reason, advice = result.ReasonConfig, errors.New("a submodule or its commit is not where .gitmodules says, or this login may not see it")
	}
	f := failure.New(reason, step.Fetch, fmt.Errorf("%s: %w: %s", source, advice, result.Cut(strings.Join(strings.Fields(said), " "), maxQuote)))
	if errors.Is(advice, errNoSSH) {
		f.Kind = result.KindImageLayout
	}
	return f
}

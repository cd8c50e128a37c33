package runtime

import (
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/captf/captf-runner/internal/options/gitsource"
	"github.com/captf/captf-runner/internal/text/diagnostic"
)

// Failure is the class of a failed step. The values are those reasons of an error in the result
// that can be told from the output of a runtime.
type Failure string

// The classes of failures, and who has to act on each.
const (
	FailureConfig      Failure = "config"      // the author of the module or its inputs
	FailureProvider    Failure = "provider"    // the owner of the infrastructure: a provider refused a change or failed
	FailureLocked      Failure = "locked"      // nobody: another run holds the lock
	FailureLockLost    Failure = "lock-lost"   // whoever force-unlocked a running apply
	FailureRBAC        Failure = "rbac"        // whoever grants the ServiceAccount its rights
	FailureCredentials Failure = "credentials" // whoever gives the run its credentials for the backend
	FailureQuota       Failure = "quota"       // whoever sets the quota of the namespace
	FailureRegistry    Failure = "registry"    // nobody: the registry failed or did not answer
	FailureBackend     Failure = "backend"     // nobody: the backend could not be reached
	FailureStateWrite  Failure = "state-write" // an operator: the state could not be saved
	FailureKilled      Failure = "killed"      // whoever sets the memory limit, probably
	FailureCrashed     Failure = "crashed"     // the runtime's authors, or whatever sent it a signal
	FailureDisk        Failure = "disk"        // whoever sets the size of the work directory
)

// printed returns a pattern for a message as a runtime prints it. A runtime wraps its readable text, so every space may
// be a line break.
//
// The pattern is compiled on first use, which is when a step has failed: compiling all patterns takes longer than
// starting a child.
func printed(pattern string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(strings.ReplaceAll(pattern, " ", `\s+`)) })
}

// texts are the messages of both runtimes, most important first. If a run has lost its lock and
// could not save its state, the unsaved state matters most.
var texts = []struct {
	failure Failure
	match   func() *regexp.Regexp
}{
	{FailureStateWrite, printed(`Failed to (save state|persist state|create local state file)|Error saving state`)},
	{FailureLockLost, printed(`(?s)Error releasing the state lock.*(state is already unlocked|does not match existing lock|leases\.coordination\.k8s\.io "[^"]*" not found|HTTP response code (404|409|423))`)},
	{FailureQuota, printed(`is forbidden: exceeded quota`)},
	{FailureRBAC, printed(`is forbidden: |is forbidden\b.*\bcannot\b|(?i)\bunauthorized\b.*kubernetes|the server has asked for the client to provide credentials|` +
		`(?s)(Error (loading|inspecting) state|Failed to (get|load) [a-z ]*(state|workspaces)|Error acquiring the state lock).*\bUnauthorized\b`)},
	{FailureCredentials, printed(`HTTP remote state endpoint (requires|invalid) auth|HTTP error: 40[13]\b|Unexpected HTTP response code 40[13]\b`)},
	// S3 or DynamoDB has denied a request. The lock is the first thing that a run writes.
	{FailureCredentials, printed(`(?s)(Error acquiring the state lock|Error (refreshing|loading) state|Failed to get existing workspaces).*(StatusCode: 403|status code: 403|AccessDenied)`)},
	// Both runtimes also take a lock in their local data directory, which fails on a full disk.
	{FailureDisk, printed(`(?s)Error acquiring the state lock.*` + diskFull)},
	{FailureBackend, printed(`(?s)Error acquiring the state lock.*` + unreachable + `|Error releasing the state lock`)},
	{FailureLocked, printed(`Error acquiring the state lock|state is already locked|remote state already locked|state already locked|` +
		// Two first runs at the same time: the other one created or took the Lease between two
		// requests of this one.
		`leases\.coordination\.k8s\.io "[^"]*" already exists|Operation cannot be fulfilled on leases`)},
	{FailureBackend, printed(`(?s)(Error (refreshing|loading) state|Failed to (get|load|refresh|unlock) ((existing|destination|source) )?(state|workspaces)|Error inspecting states|Error reading state).*` + unreachable)},
	{FailureBackend, printed(`(Error (refreshing|loading) state|Failed to (get|load|refresh|unlock) ((destination|source) )?state|Error inspecting states).*(HTTP (response code|error):? ?5\d\d|giving up after)`)},
	// If a save in the middle of an apply fails, the apply ends with only the backend's own error text, even if the
	// last save works.
	{FailureBackend, printed(`[Ff]ailed to upload state|HTTP error: 5\d\d|/secrets/tfstate-.*` + unreachable + `|` + apiServerTrouble)},
}

// nameless matches a network failure whose text does not say what was being reached. It counts as a failure of the
// backend only before any change has started and without an error of a provider. Otherwise it may come from anywhere.
var nameless = printed(`(?s)dial tcp.*` + unreachable)

// aboutRegistry matches the errors of init about downloads. Without it, a download's network failure would be taken for
// one of the backend.
var aboutRegistry = printed(`Failed to (query available provider packages|resolve provider packages|install provider|download module)|failed to request discovery document|module registry`)

// unreachable matches the network and server errors that mean that a service did not answer. It has only whole phrases,
// because a few letters such as EOF also occur by chance in the ID of a request.
const unreachable = `(connection refused|connection reset|no such host|i/o timeout|TLS handshake timeout|network is unreachable|no route to host|Client\.Timeout|context deadline exceeded|giving up after \d+ attempt|(:|unexpected) EOF\b|Service Unavailable|` + apiServerTrouble + `)`

const apiServerTrouble = `etcdserver: |the server is currently unable|server was unable to return a response|` +
	`an error on the server .* has prevented the request from|server has received too many requests|Too many requests, please try again|` +
	`Internal error occurred: |Timeout: request did not complete|could not be completed at this time`

const diskFull = `no space left on device`

var noSpace = printed(diskFull)

// transient matches the failures of init that are known to be temporary.
var transient = printed(`(?i)text file busy|` +
	`\b(429|500|502|503|504) (Too Many Requests|Internal Server Error|Bad Gateway|Service Unavailable|Gateway Time-?out)|` +
	`giving up after \d+ attempt|Client\.Timeout|request canceled while waiting|TLS handshake timeout|i/o timeout|context deadline exceeded|` +
	`bad response code: (408|429|5\d\d)|no such host|server misbehaving|network is unreachable|no route to host|` +
	`connection reset|connection refused|unexpected EOF|could not connect to registry|failed to request discovery document`)

// fromGit matches the words with which init introduces the output of git. Package gitsource classifies that output,
// because git words its errors differently.
var fromGit = printed(`git exited with \d+:`)

// permanent matches the failures of init that repeating cannot fix, whatever else the text says.
var permanent = printed(`(?is)checksum|does not match any of the|provider registry.{1,200}does not have a provider|no available releases match|is forbidden`)

// Classify returns the class of a failed step according to its exit, its diagnostics and, if there are none, its text.
// The exit code alone says nothing: it is 1 for every failure. Pass true as the last argument for init, the only step
// that talks to a registry.
func Classify(exit Exit, output *Output, fetches bool) Failure {
	class := classifyByText(exit, output, fetches)
	advisesWaiting := class == FailureRegistry || class == FailureBackend
	if advisesWaiting && len(output.Changes) == 0 && diagnostic.SetupAdvice(output.everything(fromRuntime)) != "" {
		return FailureConfig
	}
	return class
}

func classifyByText(exit Exit, output *Output, fetches bool) Failure {
	if class := crash(exit, output); class != "" {
		return class
	}
	own := output.everything(fromRuntime)
	provider, changes := fromProvider(output), len(output.Changes) > 0
	for _, t := range texts {
		if possible(t.failure, provider, changes) && t.match().MatchString(own) {
			return t.failure
		}
	}
	switch {
	case provider || changes:
		return FailureProvider
	case fetches && aboutRegistry().MatchString(own) && passes(output):
		return FailureRegistry
	case nameless().MatchString(own):
		return FailureBackend
	case fetches && passes(output):
		return FailureRegistry
	case noSpace().MatchString(own):
		return FailureDisk
	default:
		return FailureConfig
	}
}

var notReleased = printed(`Error releasing the state lock`)

// LeftLock reports whether the runtime said that it could not release its lock.
func (o *Output) LeftLock() bool { return notReleased().MatchString(o.everything(fromRuntime)) }

// possible reports whether a step can have failed in this way. A step that has started to change
// something did hold the lock, and an error of a provider matters more than a backend or a disk
// that failed too.
func possible(f Failure, provider, changes bool) bool {
	switch f {
	case FailureLocked:
		return !changes
	case FailureBackend, FailureDisk:
		return !provider
	}
	return true
}

// passes reports whether a failed init is worth repeating.
func passes(output *Output) bool {
	all := output.everything(fromRuntime)
	if at := fromGit().FindStringIndex(all); at != nil {
		return gitsource.CauseOf(all[at[1]:]) == gitsource.Unanswered
	}
	return transient().MatchString(all) && !permanent().MatchString(all)
}

// fromProvider reports whether a provider failed, by reporting an error or by crashing.
func fromProvider(output *Output) bool {
	return slices.ContainsFunc(output.Errors, func(d Diagnostic) bool { return !fromRuntime(d) || strings.Contains(d.Summary, "lugin") })
}

// fromRuntime reports whether an error comes from the runtime, its backend or the configuration,
// and not from a provider. Errors of a provider name a resource, but so do errors in the
// configuration of one. What a provider says about itself is never about the lock, the backend or a
// registry.
func fromRuntime(d Diagnostic) bool { return d.Address == "" || aboutConfig.MatchString(d.Summary) }

var aboutConfig = regexp.MustCompile(`^(Missing required argument|Unsupported (argument|block type|attribute)|Invalid (reference|index|function argument|for_each argument|count argument|template|expression)|Reference to undeclared|Incorrect attribute value type|Insufficient .* blocks|Too many .* blocks)`)

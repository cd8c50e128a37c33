package advice

import "github.com/captf/captf-runner/internal/text/lazyregexp"

// The history may have cut the message inside the brackets.
var waysToApprove = lazyregexp.New(` \(with --approve or [^)]*\)?`)

// WithoutWaysToApprove removes from a runner's message the list of the ways to approve a plan. The runner does not know who
// reads it, but captf prints the one command that its user needs.
func WithoutWaysToApprove(message string) string {
	return waysToApprove().ReplaceAllString(message, "")
}

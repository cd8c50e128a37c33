package lock

import (
	"regexp"
	"strings"

	"github.com/captf/captf-runner/internal/text/lazyregexp"
)

// unlockTexts are the messages of a failed force-unlock that are not real failures, in lower case
// and with white space collapsed. The first match counts.
var unlockTexts = []struct {
	text    func() *regexp.Regexp
	outcome Outcome
}{
	{lazyregexp.New(`does not match (the )?existing lock`), HeldByOther},
	{lazyregexp.New(`failed to unlock state: unexpected http response code (409|423)\b`), HeldByOther},
	{lazyregexp.New(`failed to unlock state: (\d errors occurred: \* )?googleapi: error 412\b`), HeldByOther},

	{lazyregexp.New(`state is already unlocked`), AlreadyUnlocked},
	{lazyregexp.New(`failed to unlock state: unexpected http response code 404\b`), AlreadyUnlocked},
	{lazyregexp.New(`leases\.coordination\.k8s\.io "[^"]*" not found`), AlreadyUnlocked},
	{lazyregexp.New(`retrieve (s3 )?lock info( for lock id "[^"]*")?: (unexpected end of json input|no lock info found|blob metadata "[^"]*" was empty)`), AlreadyUnlocked},
	{lazyregexp.New(`retrieve (s3 lock info|file from s3 bucket '.*'): operation error s3: getobject\b.*\bnosuchkey\b`), AlreadyUnlocked},
	{lazyregexp.New(`failed to unlock state: (\d errors occurred: \* )?storage: object doesn't exist`), AlreadyUnlocked},

	{lazyregexp.New(`localstate not locked`), Unsupported},
	{lazyregexp.New(`local state cannot be unlocked by another process`), Unsupported},
	{lazyregexp.New(`lock id should be numerical`), Unsupported},
	{lazyregexp.New(`locking is disabled for this backend`), Unsupported},
}

// ClassifyUnlock tells what a force-unlock did from its exit code and everything that it printed.
// It returns false for a real failure, such as a missing right, the network or a bad configuration.
//
// Use it only if the Lease itself cannot be read: with an http backend that has no unlock address,
// Terraform exits with 0 although it unlocked nothing.
func ClassifyUnlock(exit int, text string) (Unlock, bool) {
	if exit == 0 {
		return Unlock{Outcome: Released}, true
	}
	squeezed := strings.ToLower(strings.Join(strings.Fields(plain(text)), " "))
	for _, known := range unlockTexts {
		if !known.text().MatchString(squeezed) {
			continue
		}
		unlock := Unlock{Outcome: known.outcome}
		if unlock.Outcome == HeldByOther {
			unlock.Holder, _ = ParseText(text)
		}
		return unlock, true
	}
	return Unlock{}, false
}

package lock

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"
	"unicode"

	"github.com/captf/captf-runner/runner/result"
)

// Info is the lock info: what a runtime records about itself when it takes a lock, as it wrote it.
type Info struct {
	ID        string
	Operation string // for example OperationTypeApply, OperationTypePlan or init
	Info      string
	Who       string // user@host; in a Job, the host is the name of the pod
	Version   string // version of the runtime; it does not tell OpenTofu from Terraform
	Path      string

	Created     time.Time // zero if CreatedText is not a valid time
	CreatedText string
}

// infoDocument is the JSON of an [Info].
type infoDocument struct{ ID, Operation, Info, Who, Version, Path, Created string }

// ParseInfo parses lock info from JSON: the annotation of the lock Lease, or the body of an http
// backend's LOCK request. It ignores unknown fields and leaves missing ones empty. If Created is
// not a valid time, only CreatedText is set. The error matches [ErrNoInfo] if the text is empty or
// null; any other text that is not a JSON object is an error too.
func ParseInfo(text string) (Info, error) {
	if strings.TrimSpace(text) == "" {
		return Info{}, ErrNoInfo
	}
	var doc *infoDocument
	if err := json.Unmarshal([]byte(text), &doc); err != nil {
		return Info{}, fmt.Errorf("lock info: %w", plainly(err))
	}
	if doc == nil {
		return Info{}, fmt.Errorf("%w: it is null", ErrNoInfo)
	}
	return Info{
		ID: doc.ID, Operation: doc.Operation, Info: doc.Info, Who: doc.Who,
		Version: doc.Version, Path: doc.Path, Created: parseCreated(doc.Created), CreatedText: doc.Created,
	}, nil
}

// plainly rewrites a type error in terms of JSON instead of Go.
func plainly(err error) error {
	if wrong, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		return fmt.Errorf("%s is a JSON %s", cmp.Or(wrong.Field, "it"), wrong.Value)
	}
	return err
}

// parseCreated parses a time in the format of the JSON document or in the one that the runtimes
// print. For anything else it returns the zero time.
func parseCreated(text string) time.Time {
	text, _, _ = strings.Cut(text, " m=") // Go appends the monotonic clock reading
	for _, layout := range []string{time.RFC3339Nano, "2006-01-02 15:04:05.999999999 -0700 MST"} {
		if created, err := time.Parse(layout, text); err == nil {
			return created
		}
	}
	return time.Time{}
}

// Host returns the part of Who after the last @, since the user part may be empty or contain an @.
// It is empty if Who names no host.
func (i Info) Host() string {
	at := strings.LastIndexByte(i.Who, '@')
	if at < 0 {
		return ""
	}
	return i.Who[at+1:]
}

// String describes the lock and its holder in one line of printable text, for logs and messages.
func (i Info) String() string {
	var parts []string
	add := func(name, value string) {
		if value != "" {
			parts = append(parts, name+" "+printable(value))
		}
	}
	add("lock", i.ID)
	add("held by", i.Who)
	add("for", i.Operation)
	add("since", i.CreatedText)
	if len(parts) == 0 {
		return "unknown holder"
	}
	return strings.Join(parts, " ")
}

// printable removes characters that could control a terminal: someone else wrote the text.
func printable(s string) string {
	return strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) {
			return -1
		}
		return r
	}, result.Plain(s))
}

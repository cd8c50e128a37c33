package statesrv

import (
	"fmt"
	"time"
)

// Version is the entry of one accepted write. The bytes are in a separate record, which never
// changes.
type Version struct {
	Number  int       `json:"number"` // from 1, without gaps
	Serial  uint64    `json:"serial"`
	Lineage string    `json:"lineage"`
	Digest  string    `json:"digest"` // "sha256:" and hex digits
	Bytes   int64     `json:"bytes"`
	Time    time.Time `json:"time"`

	LockID    string `json:"lock_id,omitempty"`
	Who       string `json:"who,omitempty"`
	Operation string `json:"operation,omitempty"`

	// Opaque means that the client has encrypted the state.
	Opaque bool `json:"opaque,omitempty"`
	// RestoredFrom is the number of the version that was restored, if any.
	RestoredFrom int `json:"restored_from,omitempty"`
	// Forced means that serial or lineage did not fit, and the write was forced.
	Forced bool `json:"forced,omitempty"`
	// Pruned means that the bytes are gone. The entry stays.
	Pruned bool `json:"pruned,omitempty"`

	// Body is the file name of the version's content, such as 000007.tfstate. It has a random suffix if the usual name
	// was taken by a writer that crashed or lost the race.
	Body string `json:"body"`
}

const versionsDir = "versions"

func bodyName(number int) string { return fmt.Sprintf("%06d.tfstate", number) }

func bodyKey(name, body string) string {
	return dirOf(name) + "/" + versionsDir + "/" + body
}

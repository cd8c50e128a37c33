package provider

import (
	"encoding/json"
	"strings"
)

const (
	pieceSize  = 64 << 10   // the size of each piece of a long entry, except the last
	titleField = "@message" // the field of a long entry that has its title
)

// longEntry reassembles a log entry of more than 64 KiB. The runtime does not format an entry of that size, but logs
// the provider's JSON in pieces. The entry may hold the whole code of a Lambda function, so only its start and its end
// are kept.
type longEntry struct {
	open   int      // entries that have begun and not ended; two processes can write at once
	pieces []string // the pieces so far; nil if overlapping entries make them uncertain
	cut    bool     // pieces are missing after the first
}

// join has to be called with every message. If the message is the last piece of a long entry, join returns that entry's
// fields, and otherwise nil.
func (e *longEntry) join(message string) map[string]string {
	full := len(message) == pieceSize
	if full && strings.HasPrefix(message, `{"@`) {
		*e = longEntry{open: e.open + 1}
		if e.open == 1 {
			e.pieces = []string{message}
		}
		return nil
	}
	isPiece := full || message == "" || strings.HasSuffix(message, "}")
	if e.open == 0 || !isPiece {
		return nil
	}
	if len(e.pieces) == maxEntry/pieceSize {
		e.pieces = append(e.pieces[:1], e.pieces[2:]...)
		e.cut = true
	}
	if e.pieces != nil {
		e.pieces = append(e.pieces, message)
	}
	if full {
		return nil
	}
	text := e.text()
	*e = longEntry{open: e.open - 1}
	return jsonFields(text)
}

// text returns the entry's JSON. If pieces are missing, it ends the body where the first piece ends.
func (e *longEntry) text() string {
	if !e.cut {
		return strings.Join(e.pieces, "")
	}
	start := e.pieces[0]
	nextField := `","http.` // inside the body, the second quote would be escaped
	if strings.Contains(start, `"tf_http_op_type":`) {
		nextField = `","tf_http_`
	}
	for strings.Contains(start[max(len(start)-len(`\u000`), 0):], `\`) { // do not end inside an escape
		start = start[:len(start)-1]
	}
	_, end, _ := strings.Cut(strings.Join(e.pieces[1:], ""), nextField)
	return start + cutMark + nextField + end
}

// jsonFields returns the members of an object as text, or nil if it is damaged.
func jsonFields(text string) map[string]string {
	var members map[string]json.RawMessage
	if err := json.Unmarshal([]byte(text), &members); err != nil {
		return nil
	}
	fields := map[string]string{}
	for name, raw := range members {
		var value string
		if err := json.Unmarshal(raw, &value); err != nil {
			value = string(raw)
		}
		fields[name] = value
	}
	return fields
}

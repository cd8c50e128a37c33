package console

import (
	"io"
	"strings"
)

// Rewording is a writer that replaces words in whole messages.
type Rewording struct {
	To    io.Writer
	Words *strings.Replacer // nil replaces nothing
}

func (r *Rewording) Write(message []byte) (int, error) {
	text := string(message)
	if r.Words != nil {
		text = r.Words.Replace(text)
	}
	_, err := io.WriteString(r.To, text)
	return len(message), err
}

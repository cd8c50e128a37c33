package provider

import (
	"strings"

	"github.com/captf/captf-runner/internal/text/lazyregexp"
)

// googleLog reassembles the HTTP requests and responses that the google provider dumps into its log, one line per
// message. Nothing in the log says which request a response belongs to.
type googleLog struct {
	sent     func(googleRequest)
	answered func(body *element) // gets the answers with status 200

	open int    // dumps that have begun and not ended; two processes can write at once
	dump []byte // the lines of the current dump; nil if overlapping dumps make that uncertain
}

type googleRequest struct{ method, uri, host string }

var (
	googleRequestStart = lazyregexp.New(`^---\[ REQUEST \]-+\n([A-Z]+) (\S+) HTTP/[\d.]+\nHost: (\S+)`)
	googleAnswerStart  = lazyregexp.New(`^---\[ RESPONSE \]-+\nHTTP/[\d.]+ 200`)
)

func (g *googleLog) read(message string) {
	switch {
	case strings.HasSuffix(message, "] Google API Response Details:"), strings.HasSuffix(message, "] Google API Request Details:"):
		g.dump = nil
		g.open++
		if g.open == 1 {
			g.dump = []byte{}
		}
	case strings.HasPrefix(message, "----------"):
		g.end(string(g.dump))
		g.dump = nil
		g.open = max(g.open-1, 0)
	case g.dump != nil && len(g.dump) < maxEntry && !googleOtherEntry().MatchString(message):
		g.dump = append(g.dump, message+"\n"...)
	}
}

// googleOtherEntry matches an entry that a second process writes between the lines of a dump.
var googleOtherEntry = lazyregexp.New(`^\d{4}/\d\d/\d\d | timestamp=\S+$`)

func (g *googleLog) end(dump string) {
	if m := googleRequestStart().FindStringSubmatch(dump); m != nil {
		g.sent(googleRequest{method: m[1], uri: m[2], host: m[3]})
	}
	body := strings.Index(dump, "\n{")
	if body >= 0 && googleAnswerStart().MatchString(dump) {
		g.answered(parseDocument(dump[body:]))
	}
}

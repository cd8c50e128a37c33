package lock

import (
	"regexp"
	"strings"

	"github.com/captf/captf-runner/internal/text/lazyregexp"
	"github.com/captf/captf-runner/runner/result"
)

var (
	blockHeader = lazyregexp.New(`(?m)Lock Info:[ \t]*$`)
	blockField  = lazyregexp.New(`^(ID|Path|Operation|Who|Version|Created|Info):(.*)$`)
	httpHolder  = lazyregexp.New(`already locked:\s+ID=(\S+)`)
	pgLocked    = lazyregexp.New(`Workspace\s+is\s+already\s+locked:|[Aa]lready\s+locked\s+for\s+workspace\s+creation`)
)

// ParseText finds the lock info in what a runtime prints when it cannot take or release a lock. The
// text may be human-readable output, coloured, framed or wrapped, or, preferably, the detail of a
// diagnostic from -json output. If it mentions several locks, the last one counts. ParseText
// returns false if it mentions none.
//
// With the http backend, the "Lock Info" block that Terraform prints describes the run that asks
// for the lock, not its holder. Only the ID after "already locked" is the holder's; the result then
// has no other fields. With the pg backend the block describes the asking run too, and nothing names
// the holder.
func ParseText(text string) (Info, bool) {
	text = plain(text)
	if pgLocked().MatchString(text) {
		return Info{}, false
	}
	info := parseBlock(text)
	if id := lastSubmatch(httpHolder(), text); id != "" && id != info.ID {
		return Info{ID: id}, true
	}
	return info, info.ID != "" || info.Who != ""
}

func lastSubmatch(re *regexp.Regexp, text string) string {
	all := re.FindAllStringSubmatch(text, -1)
	if len(all) == 0 {
		return ""
	}
	return all[len(all)-1][1]
}

// parseBlock parses the last "Lock Info" block. A line that does not start a field continues the
// previous one. The block ends with its last field, Info, or at a blank line.
func parseBlock(text string) Info {
	headers := blockHeader().FindAllStringIndex(text, -1)
	if len(headers) == 0 {
		return Info{}
	}
	body := strings.TrimPrefix(text[headers[len(headers)-1][1]:], "\n")
	fields := map[string]string{}
	current := ""
	for line := range strings.Lines(body) {
		line = strings.TrimSpace(line)
		switch m := blockField().FindStringSubmatch(line); {
		case line == "":
			return blockInfo(fields)
		case m != nil:
			current = m[1]
			fields[current] = strings.TrimSpace(m[2])
		default:
			fields[current] = strings.TrimSpace(fields[current] + " " + line)
		}
		if current == "Info" {
			break
		}
	}
	return blockInfo(fields)
}

func blockInfo(fields map[string]string) Info {
	return Info{
		ID: fields["ID"], Path: fields["Path"], Operation: fields["Operation"], Who: fields["Who"],
		Version: fields["Version"], Info: fields["Info"],
		Created: parseCreated(fields["Created"]), CreatedText: fields["Created"],
	}
}

// plain removes colours, control characters and the frame that the runtimes draw around a diagnostic.
func plain(text string) string {
	text = result.Plain(text)
	var b strings.Builder
	for line := range strings.Lines(text) {
		for _, frame := range []string{"│", "╷", "╵"} {
			line = strings.TrimPrefix(line, frame)
		}
		b.WriteString(line)
	}
	return b.String()
}

package provider

import "strings"

// blockLine is the prefix of each line of a multi-line field value in the log.
const blockLine = "  | "

// endsFields reports whether a log line ends with the field timestamp, which the runtime adds as the last field of a
// message.
func endsFields(line string) bool {
	return strings.HasPrefix(line[strings.LastIndexByte(line, ' ')+1:], "timestamp=")
}

// fieldsOf parses a log message of the form "title: key=value key=value", and returns its fields. It returns nil if the
// message has another title, is truncated or malformed, or has a key twice.
func fieldsOf(message, title string) map[string]string {
	rest, titled := strings.CutPrefix(message, title+":")
	if !titled || !endsFields(rest) {
		return nil
	}
	fields := map[string]string{}
	for rest != "" {
		key, after, found := strings.Cut(strings.TrimLeft(rest, " \n"), "=")
		if _, twice := fields[key]; twice || !found || strings.ContainsAny(key, " \n") {
			return nil
		}
		fields[key], rest = cutValue(after)
	}
	return fields
}

// cutValue splits the field value at the start of text from the rest. It unescapes quotes, and leaves other escapes as
// they are.
func cutValue(text string) (value, rest string) {
	switch {
	case strings.HasPrefix(text, "\n"+blockLine):
		var lines []string
		for strings.HasPrefix(text, "\n"+blockLine) {
			line, _, _ := strings.Cut(text[1+len(blockLine):], "\n")
			lines, text = append(lines, line), text[1+len(blockLine)+len(line):]
		}
		return strings.Join(lines, "\n"), text
	case strings.HasPrefix(text, `"`):
		for i := 1; i < len(text); i++ {
			if text[i] == '"' && text[i-1] != '\\' {
				return strings.ReplaceAll(text[1:i], `\"`, `"`), text[i+1:]
			}
		}
	case strings.HasPrefix(text, "["): // a list, whose elements may have spaces between them
		if i := strings.IndexByte(text, ']'); i >= 0 {
			return text[:i+1], text[i+1:]
		}
	}
	if i := strings.IndexAny(text, " \n"); i >= 0 {
		return text[:i], text[i:]
	}
	return text, ""
}

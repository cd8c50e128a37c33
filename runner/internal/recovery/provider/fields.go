package provider

import "strings"

// blockLine starts each line of a field's value if that has several.
const blockLine = "  | "

// endsFields reports whether a line has the last field of a message, which the runtime adds.
func endsFields(line string) bool {
	return strings.HasPrefix(line[strings.LastIndexByte(line, ' ')+1:], "timestamp=")
}

// fieldsOf returns the fields of a structured message with this title. It returns nil for any other
// message, and for one that is cut or ambiguous.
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

// cutValue returns the value that text starts with. Escapes other than of quotes stay as they are.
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

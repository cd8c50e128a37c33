package redact

import "strings"

// An address may carry its own login, as the source of a module does. Nobody can tell a [Redactor] that secret first,
// because a downloaded module names the sources of the modules that it calls. So it is found by its place.

// minToken is the length from which a user without a password is taken for a token, as in https://TOKEN@github.com.
const minToken = 20

// secretParameters are the parameters of a module's source that hold a credential.
var secretParameters = []string{"sshkey=", "access_token=", "private_token=", "aws_access_key_secret="}

// withoutLogins replaces the password or token of each URL in s, and the values of [secretParameters].
func withoutLogins(s string) string {
	s = replaceAfter(s, "://", loginIn)
	for _, name := range secretParameters {
		s = replaceAfter(s, name, parameterIn)
	}
	return s
}

// replaceAfter calls find with the text around each mark, and replaces the part of the text behind it that find returns.
func replaceAfter(s, mark string, find func(before, behind string) (start, end int)) string {
	var out strings.Builder
	done := 0 // s[:done] is in out
	for at := 0; ; {
		i := strings.Index(s[at:], mark)
		if i < 0 {
			break
		}
		before := s[:at+i]
		at += i + len(mark)
		start, end := find(before, s[at:])
		if start < end && !isReference(s[at+start:]) {
			out.WriteString(s[done : at+start])
			out.WriteString(Placeholder)
			done = at + end
		}
		at += end
	}
	if done == 0 {
		return s
	}
	out.WriteString(s[done:])
	return out.String()
}

// loginIn returns the place of the secret in the text behind a URL's scheme.
func loginIn(scheme, rest string) (start, end int) {
	end = strings.LastIndexByte(until(rest, "/?#\"\\<> \t\r\n"), '@')
	if end < 0 {
		return 0, 0
	}
	user, password, _ := strings.Cut(rest[:end], ":")
	isWeb := strings.HasSuffix(scheme, "http") || strings.HasSuffix(scheme, "https")
	switch {
	case isWeb && len(user) >= minToken && (password == "" || password == "x-oauth-basic" || password == "redacted"):
		return 0, len(user)
	case password == "" || password == "xxxxx": // package url has hidden it already
		return 0, 0
	}
	return len(user) + 1, end
}

// parameterIn returns the place of the value behind a parameter's name, if that name is in the query of a URL.
func parameterIn(before, rest string) (start, end int) {
	before = strings.TrimSuffix(before, "aws_")
	if !strings.HasSuffix(before, "?") && !strings.HasSuffix(before, "&") && !strings.HasSuffix(before, `\u0026`) {
		return 0, 0
	}
	return 0, len(until(rest, "&#\"'\\<> \t\r\n"))
}

// isReference reports whether a text starts with a stand-in for a secret, as in a template.
func isReference(s string) bool {
	for _, start := range []string{"${", "$(", "$$", "{{", Placeholder} {
		if strings.HasPrefix(s, start) {
			return true
		}
	}
	return false
}

func until(s, ends string) string {
	if i := strings.IndexAny(s, ends); i >= 0 {
		return s[:i]
	}
	return s
}

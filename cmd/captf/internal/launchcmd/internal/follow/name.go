package follow

import "strings"

// withUsersName replaces the stack's full name in a message of package launch with the name that the user knows.
// Package launch calls a stack by its namespace, kind and name, as the log of a controller needs.
func (f *follower) withUsersName(message string) string {
	if !strings.Contains(message, f.id.String()) {
		return message // avoid Screen.Stack, which may make an API request
	}
	return strings.ReplaceAll(message, f.id.String(), f.Screen.Stack(f.id))
}

// renamed returns err with the stack's full name in its message replaced by the name that the user knows. It returns
// nil for nil.
func (f *follower) renamed(err error) error {
	if err == nil {
		return nil
	}
	return renamedError{cause: err, message: f.withUsersName(err.Error())}
}

type renamedError struct {
	cause   error
	message string
}

func (e renamedError) Error() string { return e.message }
func (e renamedError) Unwrap() error { return e.cause }

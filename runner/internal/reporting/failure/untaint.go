package failure

import "github.com/captf/captf-runner/internal/text/shell"

// UntaintCommand returns the command with which a person keeps a tainted object.
func UntaintCommand(at string) string {
	return "`captf launch exec STACK -- untaint " + shell.Quote(at) + "`"
}

// TaintCommand returns the command with which a person has an object replaced.
func TaintCommand(at string) string {
	return "`captf launch exec STACK -- taint " + shell.Quote(at) + "`"
}

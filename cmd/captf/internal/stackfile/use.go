package stackfile

import "github.com/captf/captf-runner/runner/naming"

// Use says what a command does with the stack that it names. A command declares that in its cobra annotations, and one
// without a Use gets no flags from the file.
type Use string

const (
	// Changes is for a command that may change the stack in its first argument. Its flags must not contradict the file.
	Changes Use = "changes"
	// Reads is for a command that changes nothing, so that its flags may contradict the file.
	Reads Use = "reads"
	// ReadsSources is like Reads, but each argument may name a stack, a file or an address.
	ReadsSources Use = "reads-sources"
)

const (
	useKey = "captf.io/stack-use"
	opKey  = "captf.io/operation"
)

// Annotations returns the annotations of a command with this use.
func (u Use) Annotations() map[string]string { return map[string]string{useKey: string(u)} }

// LaunchAnnotations returns the annotations of an operation of captf launch.
func LaunchAnnotations(op naming.Op) map[string]string {
	use := Changes
	if op == naming.Plan {
		use = Reads
	}
	return map[string]string{useKey: string(use), opKey: string(op)}
}

// Declared returns what a command's annotations say. The operation is empty unless the command launches one.
func Declared(annotations map[string]string) (Use, naming.Op) {
	return Use(annotations[useKey]), naming.Op(annotations[opKey])
}

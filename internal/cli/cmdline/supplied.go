package cmdline

import "github.com/spf13/pflag"

// StackFileFlag names the file that gives each stack its flags, or has the value NoStackFile.
const (
	StackFileFlag = "stack-file"
	NoStackFile   = "none"
)

const suppliedValues = "captf.io/supplied"

// MarkSupplied notes that the stack file has given a flag a value. Such values come before those that a person has typed.
func MarkSupplied(flag *pflag.Flag, value string) {
	if flag.Annotations == nil {
		flag.Annotations = map[string][]string{}
	}
	flag.Annotations[suppliedValues] = append(flag.Annotations[suppliedValues], value)
}

// Supplied returns how many of a flag's values have come from the stack file.
func Supplied(flag *pflag.Flag) int { return len(flag.Annotations[suppliedValues]) }

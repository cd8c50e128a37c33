package cmdline

import (
	"strings"

	"github.com/spf13/pflag"
)

const suppliedBy = "captf.io/supplied-by"

// MarkSupplied notes that a flag has got its value from a file, and not from the person.
func MarkSupplied(flag *pflag.Flag, file string) {
	if flag.Annotations == nil {
		flag.Annotations = map[string][]string{}
	}
	flag.Annotations[suppliedBy] = []string{file}
}

// SuppliedBy returns the file that was given to [MarkSupplied], or "".
func SuppliedBy(flag *pflag.Flag) string {
	return strings.Join(flag.Annotations[suppliedBy], "")
}

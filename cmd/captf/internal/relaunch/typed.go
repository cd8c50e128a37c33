package relaunch

import (
	"strings"

	"github.com/captf/captf-runner/internal/text/shell"
)

// Typed returns the command line of the program captf with arguments that have not been parsed. It withholds the values
// of --token, --var and --backend-config, because the user's shell may have expanded a secret into them.
func Typed(captf string, args []string) string {
	prefixes := map[string]string{"var": ofVariable, "backend-config": "SETTING_OF", "token": ""}
	words := []string{captf}
	for i := 0; i < len(args); i++ {
		flag, value, hasValue := strings.Cut(args[i], "=")
		name := strings.TrimLeft(flag, "-")
		prefix, mayBeSecret := prefixes[name]
		if name == flag || !mayBeSecret {
			words = append(words, shell.Quote(args[i]))
			continue
		}
		if !hasValue && i+1 < len(args) {
			i++
			value = args[i]
		}
		key, _, isPair := strings.Cut(value, "=")
		switch {
		case name == "token":
			words = append(words, flag+`="${TOKEN_OF_CLUSTER?}"`)
		case isPair:
			words = append(words, flag, withheld(key, prefix))
		default: // the name of a file, which is no secret
			words = append(words, flag, shell.Quote(value))
		}
	}
	return strings.Join(words, " ")
}

package cmdline

import (
	"slices"

	"github.com/spf13/pflag"
)

// A script passes an empty value when the step that was to produce it has failed, as in --approve "$hash". If that
// counted as not giving the flag, captf would go ahead without its approval, or act on another namespace, image or lock.

// harmless names the flags that may be empty, because leaving them out removes no safeguard. A new flag must not be
// empty unless it is added here.
var harmless = []string{
	"cli-config", "cpu", "image-pull-policy", "lineage", "name", "note", "output", "plan-json", "provider-cache", "runner-image",
	"output-name", // an empty name asks for all outputs
}

// CheckNotEmpty returns a usage error if one of the parsed flags is empty and must not be. A flag that keeps no
// text, such as one made by pflag.Func, has to refuse an empty value itself.
func CheckNotEmpty(flags *pflag.FlagSet) (err error) {
	flags.Visit(func(f *pflag.Flag) {
		if err == nil && isEmpty(f.Value) && !slices.Contains(harmless, f.Name) {
			err = Usagef("--%s is empty: give it a value, or leave the flag out", f.Name)
		}
	})
	return err
}

func isEmpty(v pflag.Value) bool {
	list, repeatable := v.(pflag.SliceValue)
	if repeatable {
		return len(list.GetSlice()) == 0 || slices.Contains(list.GetSlice(), "")
	}
	return v.Type() == "string" && v.String() == ""
}

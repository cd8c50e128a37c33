package input

import (
	"fmt"
	"slices"

	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/captf/captf-runner/internal/files/hclfile"
	"github.com/captf/captf-runner/internal/files/root"
	"github.com/captf/captf-runner/internal/text/lazyregexp"
)

// A runtime evaluates some variables early, before it opens the state: those in the backend block, in the settings of
// encryption and in the source of a module, and those that are declared const. Every command then needs their values,
// also one that takes no -var in some version, such as force-unlock or state pull.

var (
	reference = lazyregexp.New(`\b(var|local)\.[\pL\pN_-]+`)
	// earlyKey matches a file in JSON that may have something early.
	earlyKey = lazyregexp.New(`"(backend|encryption|const|module)"`)
)

// checkEarly returns an error if a runtime may evaluate a variable of the command line early.
func (r *Root) checkEarly() error {
	if name := r.firstEarly(r.arguments); name != "" {
		return fmt.Errorf("the runtime may need the variable %s before it opens the state: give that as TF_VAR_%[1]s, and not on the command line", name)
	}
	return nil
}

// firstEarly returns a variable of these files that a runtime may evaluate early, or "". See [earlyReferences] for also.
func (r *Root) firstEarly(files []root.VarFile, also ...string) string {
	if len(files) == 0 {
		return ""
	}
	var given root.Inputs
	for _, file := range files {
		_ = given.Add(file) // readVariables has checked it
	}
	early := earlyReferences(r.dir.Root, Getenv(r.Environ, "TF_ENCRYPTION"), also...)
	// The value of a called module's variable may come from any of the root module's.
	mayBeAny := false
	for call, dir := range r.tree {
		mayBeAny = mayBeAny || call != "" && len(earlyReferences(dir, "", also...)) > 0
	}
	for _, name := range given.Names() {
		if mayBeAny || slices.Contains(early, "var."+name) {
			return name
		}
	}
	return ""
}

// earlyReferences returns the variables and locals that the module in dir evaluates early, such as var.key. It also
// counts the references in the text more, and in the arguments that also names, as in "provider for_each". In a file that
// it cannot take apart, it counts them all.
func earlyReferences(dir, more string, also ...string) (found []string) {
	texts, locals := []string{more}, map[string]string{}
	for _, path := range configFiles(dir) {
		source, _ := hclfile.Read(path) // the runtime reports a file that cannot be read
		parsed, _ := hclfile.Parse(source, path)
		body, isNative := parsed.(*hclsyntax.Body)
		if !isNative {
			if earlyKey().Match(source) {
				texts = append(texts, string(source))
			}
			continue
		}
		for _, block := range body.Blocks {
			if block.Type == "terraform" {
				texts = append(texts, string(block.Range().SliceBytes(source)))
			}
			for name, attribute := range block.Body.Attributes {
				switch text := string(attribute.Expr.Range().SliceBytes(source)); block.Type + " " + name {
				case "locals " + name:
					locals["local."+name] += " " + text
				case "module source", "module version":
					texts = append(texts, text)
				case "variable const":
					texts = append(texts, "var."+append(block.Labels, "")[0])
				default:
					if slices.Contains(also, block.Type+" "+name) {
						texts = append(texts, text)
					}
				}
			}
		}
	}
	for i := 0; i < len(texts); i++ {
		for _, name := range reference().FindAllString(texts[i], -1) {
			if !slices.Contains(found, name) {
				found, texts = append(found, name), append(texts, locals[name])
			}
		}
	}
	return found
}

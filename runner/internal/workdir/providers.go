package workdir

import (
	"os"
	"path/filepath"

	"github.com/captf/captf-runner/internal/lazyregexp"
)

var lockedProvider = lazyregexp.New(`(?m)^provider "([^"]+)"`)

// Providers returns the sources of the providers that init has installed, such as
// registry.terraform.io/hashicorp/aws.
func (d *Dir) Providers() (sources []string) {
	text, _ := os.ReadFile(filepath.Join(d.Root, ".terraform.lock.hcl")) // a root without providers has none
	for _, m := range lockedProvider().FindAllSubmatch(text, -1) {
		sources = append(sources, string(m[1]))
	}
	return sources
}

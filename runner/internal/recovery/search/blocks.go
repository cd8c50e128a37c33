package search

import (
	"maps"
	"slices"
	"strconv"

	tfjson "github.com/hashicorp/terraform-json"

	"github.com/captf/captf-runner/internal/text/lazyregexp"
)

// blockPrefix starts the names of generated blocks.
const blockPrefix = "captf_recovery_"

var generatedName = lazyregexp.New(blockPrefix + `\d+`)

func blockName(n int) string { return blockPrefix + strconv.Itoa(n) }

func put(blocks map[string]map[string]body, kind, name string, b body) {
	if blocks[kind] == nil {
		blocks[kind] = map[string]body{}
	}
	blocks[kind][name] = b
}

// nullObject is the summary of the error for a data source that has returned nothing.
const nullObject = "Provider produced null object"

// blamed returns the name of the generated block that an error is about, or "". d may be nil.
func blamed(d *tfjson.Diagnostic) string {
	if d == nil || d.Severity != tfjson.DiagnosticSeverityError {
		return ""
	}
	where := d.Address
	if d.Snippet != nil && d.Snippet.Context != nil {
		where += " " + *d.Snippet.Context
	}
	if d.Summary == nullObject { // it has no address
		where += " " + d.Detail
	}
	return generatedName().FindString(where)
}

// maxTries is how often one command of a search is run at most. The first try finds all invalid blocks, the second
// finds all blocks that hang, and the third has only good blocks.
const maxTries = 3

// despiteCulprits runs a command for the generated blocks in the map asked, which is keyed by block name. A single
// block that is invalid or hangs makes the whole command fail. So after a failure, it deletes the blocks that the
// command has blamed from that map, and runs the command again.
func despiteCulprits[V Create | list](asked map[string]V, command func() (culprits []string, err error)) (err error) {
	for try := 0; try < maxTries && len(asked) > 0; try++ {
		var culprits []string
		culprits, err = command()
		if err == nil || len(culprits) == 0 {
			break
		}
		maps.DeleteFunc(asked, func(name string, _ V) bool { return slices.Contains(culprits, name) })
	}
	return err
}

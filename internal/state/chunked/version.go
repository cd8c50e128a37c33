package chunked

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"

	"github.com/captf/captf-runner/runner/state"
)

// Version returns a hex SHA-256 of the chunks' names and data, or "" if there are none. The runner and the launcher
// compare their versions, so both pass the chunks in this order: the further parts, and then the first Secret.
func Version(chunks []state.Chunk) string {
	if len(chunks) == 0 {
		return ""
	}
	sum := sha256.New()
	for _, chunk := range chunks {
		fmt.Fprintf(sum, "%s %x\n", chunk.Name, sha256.Sum256(chunk.Data))
	}
	return hex.EncodeToString(sum.Sum(nil))
}

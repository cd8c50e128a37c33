package tfstate

import (
	"fmt"

	"github.com/captf/captf-runner/internal/stored/squeeze"
	"github.com/captf/captf-runner/runner/state"
)

// LooseSize returns how many bytes a compressed state takes once a runtime that was built with Go 1.27 or later has
// written it, such as OpenTofu 1.13. Such a runtime hardly compresses base64, of which an encrypted state consists.
// For a state that is far from filling a Secret either way, LooseSize saves the work and returns the present size.
func LooseSize(compressed []byte) int {
	if len(compressed) < squeeze.SecretSize/4 {
		return len(compressed)
	}
	return squeeze.DefaultSize(compressed)
}

// SizeWarning is [state.SizeWarning] for the compressed state of one Secret. It allows for [LooseSize].
func SizeWarning(compressed []byte) string {
	loose := LooseSize(compressed)
	if loose <= squeeze.SecretSize || len(compressed) > squeeze.SecretSize {
		return state.SizeWarning(int64(max(len(compressed), loose)))
	}
	return fmt.Sprintf("the state fills %d %% of a Secret, and OpenTofu 1.13 and later cannot save it, since they compress less: "+
		"make it smaller, or move it to another backend", len(compressed)*100/squeeze.SecretSize)
}

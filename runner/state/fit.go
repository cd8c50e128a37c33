package state

import "fmt"

// ChunkSize is how many bytes of a compressed state a Secret holds. Terraform 1.6 and later split a
// larger state into chunks; OpenTofu and older versions of Terraform can neither write nor read it.
const ChunkSize = 1 << 20

// SizeWarning returns a warning for a state of this compressed size if it fills more than 80 % of
// its only Secret, and otherwise the empty string.
func SizeWarning(compressed int64) string {
	if compressed <= ChunkSize*80/100 || compressed > ChunkSize {
		return ""
	}
	return fmt.Sprintf("the state fills %d %% of a Secret, and neither OpenTofu nor Terraform before 1.6 can save a larger one: "+
		"make it smaller, or move it to another backend", compressed*100/ChunkSize)
}

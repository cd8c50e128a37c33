// Package plural puts numbers of things into words.
package plural

import (
	"fmt"
	"strings"
)

// Of returns word if n is 1, and otherwise word with an s appended.
func Of(word string, n int) string {
	if n == 1 {
		return word
	}
	return word + "s"
}

// Changes returns the counts of a plan or of drift as one phrase, which also names the zeros.
func Changes(create, update, replace, remove int) string {
	return fmt.Sprintf("%d to create, %d to update, %d to replace, %d to delete", create, update, replace, remove)
}

// Some lists the first names up to a limit, and counts the rest.
func Some(names []string, limit int) string {
	if len(names) <= limit {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:limit], ", "), len(names)-limit)
}

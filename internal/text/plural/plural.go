// Package plural puts numbers of things into words.
package plural

import "fmt"

// Of returns word for n = 1, otherwise its plural, which must end in an s.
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

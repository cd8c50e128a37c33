// Package forgotten has the mark that captf state forget leaves on the copies of a state.
package forgotten

// Annotation is "true" on a backup or a rescue set of a state that was given up on purpose.
const Annotation = "captf.io/forgotten"

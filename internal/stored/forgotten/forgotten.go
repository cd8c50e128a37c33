// Package forgotten has the mark that captf state forget leaves on the copies of a state.
package forgotten

// Annotation is "true" on a backup or a rescue set of a state that was given up on purpose.
const Annotation = "captf.io/forgotten"

// At is the annotation with the time at which the state was forgotten, in RFC 3339. Copies that an earlier release has
// marked lack it.
const At = "captf.io/forgotten-at"

// Package forgotten has the mark that captf state forget leaves on the copies of a state.
package forgotten

// Annotation is "true" on a backup or a rescue set of a state that was given up on purpose.
const Annotation = "captf.io/forgotten"

// At has the time of that, in RFC 3339. The marks of an earlier release lack it.
const At = "captf.io/forgotten-at"

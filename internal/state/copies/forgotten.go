package copies

// Forgotten is "true" on a backup or a rescue set of a state that captf state forget has given up.
const Forgotten = "captf.io/forgotten"

// ForgottenAt is the annotation with the time at which the state was forgotten, in RFC 3339. Copies that an earlier release has
// marked lack it.
const ForgottenAt = "captf.io/forgotten-at"

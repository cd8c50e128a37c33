package naming

// AnnotationLocation is on the Secret that stands in for a state in its root's own backend. It is a
// hash of the settings that tell that state from others, such as bucket and key.
const AnnotationLocation = "captf.io/state-location"

// OperationProxy is the operation of a lock Lease that a run holds in place of the lock in its root's
// own backend.
const OperationProxy = "own-backend"

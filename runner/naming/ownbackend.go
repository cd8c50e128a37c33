package naming

// AnnotationLocation is on the state's Secret if that only points to a state in the root module's own backend. Its
// value is a hash of the backend settings that identify the state, such as bucket and key.
const AnnotationLocation = "captf.io/state-location"

// OperationProxy is the operation in the lock info of a lock Lease that only stands in for the real lock, because the
// state and its lock are in the root module's own backend.
const OperationProxy = "own-backend"

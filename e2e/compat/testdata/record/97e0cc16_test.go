package compat

// This release has added no format, so only its flags are recorded.

// Package damage tests that a damaged state in Secrets is never erased or built on, and that it can
// be restored. The judges are the bytes of the Secrets and the bare runtime.
package damage

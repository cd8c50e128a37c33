// Package statesrv is a state server for the "http" backend of OpenTofu and Terraform. It lets
// exactly one apply write at a time, refuses every write that is based on a stale read, and keeps
// every version and every event.
//
// A controller does not need this package. Its Jobs keep their states in Secrets, without a server.
//
// Start with one of two functions: [NewStates] applies the rules to a store, and works without
// HTTP. [NewHandler] serves the backend's protocol on top of it, and a few more requests for
// people. [Serve] runs a handler with the timeouts that a server on a network needs.
//
// # The three mechanisms
//
// A lock is created only if there is none, and never expires. Its ID is a capability: a write or
// delete must carry the ID of the current lock. Serial and lineage reveal a write that is based on
// a stale read.
//
// # Records
//
// Each state has one head record with the lock and the pointer to the current version. Every change
// is one compare-and-swap of that record, so a writer who loses the lock in the middle of a write
// cannot commit. The bytes of a version are written once and never change. If the store is a
// directory, it also has convenience files for people to read, which are not authoritative.
//
// These are the records of a state. They are below its name, in which a slash is written %2F:
//
//	head.json                    the lock, the current version and the latest history
//	versions/000001.tfstate      one version
//	versions/000001-000032.json  the history entries of 32 versions
//	events.jsonl                 the events; on S3, one object events.jsonl/TIME-ID for each
//
// The convenience files are state.tfstate, lock.json and versions.json, whose field body names the
// file of each version. They follow a write within about a second. At startup the server repairs
// what a crash left. It removes only temporary files, pruned versions and unfinished writes, and
// renames a version that the head does not know to versions/*.kept-TIME.
//
// # Limits
//
// The status code for a request beyond the limit is in parentheses.
//
//   - A state may have [DefaultMaxBody] bytes unless the handler is given another limit, and a lock
//     record 64 KiB (413). The ID of a lock may have 256 bytes (400).
//   - The name of a state may have 200 bytes, in at most 8 segments between slashes. A segment has up
//     to 128 letters, digits, dots, dashes and underscores, and does not start with a dot (400).
//   - The headers may have 64 KiB (431). The connection is closed if they take more than 10 seconds.
//   - A body must arrive within 15 minutes, with no pause over 30 seconds (400).
//   - Four bodies over 1 MiB are received at once. A further one waits for up to a minute (503).
//   - Four passwords are checked at once. A further one waits for up to 5 seconds (503), unless it
//     has been correct before.
//   - The web page compares states of up to 16 MiB and 256 levels of JSON (422). The commands explain
//     and diff take up to 64 MiB.
//
// The number of states and versions is not limited.
package statesrv

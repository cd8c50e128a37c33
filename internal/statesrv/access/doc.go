// Package access tells the state server who sends a request and which states they may use. It
// supports a password file and client certificates. Start with [LoadUsers] and [LoadTLS], and pass
// their results to [New].
//
// A controller does not need this package.
//
// # The users file
//
// One user per line, NAME:HASH[:PATTERNS[:read-only]], so that files made by htpasswd work:
//
//	ann:$2y$10$...
//	ci:$argon2id$v=19$m=19456,t=2,p=1$...:team-a/*,shared
//	audit:$2y$10$...:*:read-only
//	build.example.org:-:team-b/*
//
// HASH is bcrypt or argon2id. "-" means a user without a password, who authenticates with a client
// certificate of that name. PATTERNS are names of states, separated by commas, in which "*" stands
// for any characters, including slashes. No patterns means every state. Empty lines and lines that
// start with "#" are ignored.
//
// # Attackers
//
// Refusing a user who does not exist takes as long as refusing one who does. Only a few hashes are
// computed at the same time, and other requests wait for a limited time. A password that was
// correct once is recognised by a keyed digest, so working clients do not have to wait behind
// someone who is guessing.
package access

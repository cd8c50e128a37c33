// Package web is the state server's web page for people. It shows the states and who holds their
// locks, the history of each state, what differs between two versions, and what is happening now.
// Start with [New].
//
// A controller does not need this package.
//
// The server renders the pages, and they can be read without JavaScript; a script only keeps them
// up to date. Nothing is loaded from another origin, and the Content-Security-Policy enforces that.
// Sensitive values are never shown, see package explain.
//
// # Changes
//
// The page changes nothing unless [Options].Admin is set. Then a user who may write a state can
// release its lock and restore a version; both require typing an ID. A browser adds its credentials
// for this server to requests from any page, so such a request must come from this server's own
// page, according to its Origin or Sec-Fetch-Site header.
package web

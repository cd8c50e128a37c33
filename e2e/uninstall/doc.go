// Package uninstall tests that removing what the manual installs loses no state and destroys no resource. It runs
// kubectl and the example controller against a real API server.
package uninstall

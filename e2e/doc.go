// Package e2e tests the commands as users run them: the built binary, a real tofu and terraform, a
// real API server with RBAC, and real signals. The tests are in the folders below, by subject.
package e2e

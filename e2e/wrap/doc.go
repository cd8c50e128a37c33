// Package wrap tests captf-runner wrap with real scripts, the real Terragrunt and the shipped Role. Its judge is the same
// command without wrap.
//
// A pod is a set of Linux namespaces here, in which wrap is process 1. So the tests need root, or user namespaces.
package wrap

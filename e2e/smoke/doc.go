// Package smoke takes one state through the runner's main job, on one runtime and an API server. It
// is the part of `make test` that needs more than Go.
package smoke

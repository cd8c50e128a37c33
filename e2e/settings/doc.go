// Package settings tests, on every release of both runtimes, that variables, files, environment and
// flags mean through the runner what they mean to the bare runtime, and that their secrets stay
// secret.
package settings

// Package torture kills, stops and starves runs at chosen and at random moments, and then looks for
// what was lost. Nothing is simulated: the runtimes, the provider, the API server, the state
// server, the signals and the full disk are real.
//
// e2e/README.md has the method and the results.
// `make torture` runs all of it; without CAPTF_TORTURE=1, only a selection runs.
package torture

// Package manager drives the runner with a stand-in for CAPTF's manager, whose rules were read from CAPTF's source.
package manager

// Package compat tests that today's code takes the flags of each release, and opens what that stored.
//
// The files in testdata were written by the released code, with its own answers about them: see
// testdata/record/record.sh. If a test here fails, mend the code and leave the files alone.
//
// scripts/apidiff.sh does the same for the Go API.
package compat

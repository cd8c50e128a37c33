package harness

import (
	"os"
	"path/filepath"
	"strconv"
	"testing"
)

// RootModule creates two files, one after the other.
const RootModule = `
terraform {
  required_providers {
    probe = { source = "example.test/captf/probe" }
  }
}
variable "files" { type = string }
variable "content" { default = "one" }
variable "second" { default = true }
variable "password" {
  default   = "hunter2-hunter2"
  sensitive = true
}
resource "probe_file" "first" {
  path    = "${var.files}/first"
  content = var.content
  secret  = var.password
}
resource "probe_file" "second" {
  count   = var.second ? 1 : 0
  path    = "${var.files}/second"
  content = probe_file.first.content
}
output "content" { value = probe_file.first.content }
output "password" {
  value     = var.password
  sensitive = true
}
`

// Slow makes each change of the resource probe_file.first take this long. If stubborn is true, the provider finishes
// the change even if it is asked to stop.
func (f *Fixture) Slow(t *testing.T, delay string, stubborn bool) {
	t.Helper()
	f.Write(t, "slow_override.tf", "resource \"probe_file\" \"first\" {\n  delay = \""+delay+"\"\n  stubborn = "+strconv.FormatBool(stubborn)+"\n}\n")
}

// Hold makes the provider wait at a point in a call, such as before-create-first (see hold in
// scripts/tools/probe). reached returns once a run is waiting there, and open lets it continue.
func (f *Fixture) Hold(t *testing.T, point string) (reached func(*Live), open func()) {
	t.Helper()
	gates := t.TempDir()
	gate := filepath.Join(gates, point)
	f.Env = append(f.Env, "PROBE_GATES="+gates)
	Overwrite(t, gate, "")
	reached = func(l *Live) {
		l.Await(t, "the provider waits at "+point, func() bool { return Exists(gate + ".reached") })
	}
	return reached, func() {
		if err := os.Remove(gate); err != nil {
			t.Error(err)
		}
	}
}

// CreatingFirst is what a run prints when it starts to create the first file.
const CreatingFirst = "probe_file.first: Creating..."

// CreatingSecond is what a run prints when it starts to create the second file. The first one exists by then.
const CreatingSecond = "probe_file.second[0]: Creating..."

// SlowSecond makes each change of the resource probe_file.second take this long, even if the provider is asked to stop.
// During its create, the first file exists, but is in no saved state.
func (f *Fixture) SlowSecond(t *testing.T, delay string) {
	t.Helper()
	f.Write(t, "slow_override.tf", "resource \"probe_file\" \"second\" {\n  delay = \""+delay+"\"\n  stubborn = true\n}\n")
}

var BothInstances = []string{"probe_file.first", "probe_file.second[0]"}

var Both = []string{"probe_file.first", "probe_file.second"}

const FailingSecond = `resource "probe_file" "second" {
  fail      = "create"
  fail_text = "refused on demand"
}`

//go:build privileged

package torture

// oneResource is the root that a cell starts with.
const oneResource = `
terraform {
  required_providers {
    probe = { source = "example.test/captf/probe" }
  }
}
variable "files" { type = string }
resource "probe_file" "first" {
  path    = "${var.files}/first"
  content = "one"
}
`

// twoMore are created one after the other.
const twoMore = `
resource "probe_file" "second" {
  path    = "${var.files}/second"
  content = probe_file.first.content
}
resource "probe_file" "third" {
  path    = "${var.files}/third"
  content = probe_file.second.content
}
`

// twoOther are twoMore after a change: the first is changed in place, and then the second is replaced.
const twoOther = `
resource "probe_file" "second" {
  path    = "${var.files}/second"
  content = "two"
}
resource "probe_file" "third" {
  path    = "${var.files}/third-b"
  content = probe_file.second.content
}
`

// lateOutput makes any run change the state.
const lateOutput = `output "late" { value = "one" }
`

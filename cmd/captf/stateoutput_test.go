//go:build integration

package main

import (
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/statetest"
	"github.com/captf/captf-runner/internal/test/tools"
)

func TestOutputIsThatOfTheRuntime(t *testing.T) {
	t.Parallel()
	const module = `
output "text" { value = "grüße \"<b>\" $${x}\t" }
output "lines" { value = "one\nEOT\n" }
output "number" { value = 12345678901234567890.25 }
output "all" { value = {
  list = tolist(["a\nb", null]), set = toset([2, 1]), map = tomap({ "a b" = true }), tuple = [1, [], {}, null, "<"]
  none = true ? null : tolist(["a"]), nothing = true ? null : { a = 1 }
} }
output "secret" {
  value     = "hunter2"
  sensitive = true
}`
	for _, runtime := range tools.Runtimes(t) {
		c := statetest.New(t, kubetest.Shared(t))
		bare, p := c.Apply(t, runtime, module), operator(t, c)
		for _, line := range []string{"", "-json", "secret", "-json all", "-raw lines", "-raw number", "-raw all", "missing"} {
			args := strings.Fields(line)
			want, err := bare.Command(append([]string{"output"}, args...)...).Output()
			got := p.run(t, append([]string{"output", "tm/worker-0"}, args...)...)
			if line == "-json" { // its layout is that of every command
				got.out, want = strings.Join(strings.Fields(got.out), ""), []byte(strings.Join(strings.Fields(string(want)), ""))
			}
			if err == nil && (got.code != 0 || got.out != string(want)) || err != nil && (got.code != 1 || got.out != "") {
				t.Errorf("output %s: exit %d with\n%s%s\n%s: %v with\n%s", line, got.code, got.out, got.err, runtime.Name, err, want)
			}
		}
	}
}

func TestOutputOfACalledModule(t *testing.T) {
	t.Parallel()
	c := statetest.New(t, kubetest.Shared(t))
	c.Put(t, statetest.Gzip([]byte(`{"version":4,"terraform_version":"1.5.7","serial":1,"lineage":"l","resources":[],
"outputs":{"module":{"sensitive":true,"type":["object",{"url":"string"}],"value":{"url":"here"}}}}`)))
	p := operator(t, c)
	if got := p.run(t, "output", "tm/worker-0", "url", "--raw"); got.out != "here" {
		t.Errorf("got %+v", got)
	}
	p.run(t, "output", "tm/worker-0").want(t, 0, "module = <sensitive>", "module's outputs: url")
	p.run(t, "output", "tm/worker-0", "uri", "-o", "json").want(t, 1, `no output "uri"`, `"url"`)
	p.run(t, "output", "tm/worker-0", "--raw").want(t, 2, "needs the NAME")
}

//go:build integration

package compat

import (
	"testing"

	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/tools"
)

// TestPacked goes on with what 9ad90a2d has stored. That was built with Go 1.26, whose gzip and JSON give other bytes.
func TestPacked(t *testing.T) {
	p := person{unpack(t, "packed.tar.gz"), kubetest.Shared(t)}
	p.env = append(p.env, "PATH=/usr/bin:/bin", "CAPTF_BIN="+tools.Bin(t, "tofu"))
	p.namespace(p.server, "launched")
	p.create(p.server, "launched")
	p.wantAnswers()
	in := func(t *testing.T) person { return person{&shell{t: t, dir: p.dir, env: p.env}, p.server} }

	t.Run("the hash of a plan covers a file whose name is not UTF-8", func(t *testing.T) {
		p := in(t)
		p.finish(0, p.detach("apply planned -f root --var n=2 --approve "+string(read(t, p.path("hash")))))
	})

	t.Run("the record matches its unchanged folder, and no other", func(t *testing.T) {
		p := in(t)
		const targeted = "apply packed -f root --target module.m"
		p.finish(0, p.detach(targeted))
		p.finish(0, p.detach("apply packed --recorded"))

		p.write("root/m/more.tf", "locals { more = 1 }")
		p.finish(0, p.detach(targeted))
		p.run(2, "captf launch apply packed --recorded --auto-approve -n launched --detach")
	})
}

//go:build matrix

package settings

import (
	"os"
	"testing"
)

func TestTargetAndReplace(t *testing.T) {
	const files = `
-- main.tf --
resource "terraform_data" "a" { for_each = toset(["x y"]) }
resource "terraform_data" "b" {}
`
	on(t, all, files, func(t *testing.T, p project) {
		const a = `terraform_data.a["x y"]`
		o := p.Must(t, 0, "apply", "--target", a, "--guard-deletes")
		first := p.state(t).ids()
		if len(first) != 1 || first["a"] == "" || !o.Result.Targeted {
			t.Fatalf("a targeted apply made %v\n%s", first, o)
		}
		p.Must(t, 4, "apply", "--replace", a, "--guard-deletes")
		o = p.Must(t, 0, "apply", "--replace", a)
		if got := p.state(t).ids(); len(got) != 2 || got["a"] == first["a"] || o.Result.Targeted {
			t.Fatalf("a replacement made %v of %v\n%s", got, first, o)
		}
		p.Must(t, 0, "destroy", "--target", a)
		if got := p.state(t).ids(); len(got) != 1 || got["b"] == "" {
			t.Errorf("a targeted destroy left %v", got)
		}
	})
}

// mkdir fails if another resource is being created at the same time.
func TestParallelism(t *testing.T) {
	const files = `
-- main.tf --
resource "terraform_data" "a" {
  count = 3
  provisioner "local-exec" { command = "mkdir DIR/busy && sleep 0.2 && rmdir DIR/busy" }
}
`
	on(t, newest, files, func(t *testing.T, p project) {
		p.Must(t, 0, "apply", "--parallelism", "1", "--guard-deletes")
		p.Must(t, 0, "apply", "--parallelism", "1", "--replace", "terraform_data.a[0]", "--replace", "terraform_data.a[1]")
	})
}

func TestDestroyWithoutRefresh(t *testing.T) {
	const files = `
-- main.tf --
data "local_file" "in" { filename = "DIR/in" }
resource "local_file" "out" {
  filename = "DIR/out"
  content  = data.local_file.in.content
}
-- ../in --
text
`
	on(t, all, files, func(t *testing.T, p project) {
		p.Must(t, 0, "apply")
		must(t, os.Remove(p.Dir+"/in"))
		p.Must(t, 1, "destroy")
		p.Must(t, 0, "destroy", "--refresh=false")
		if _, err := os.Stat(p.Dir + "/out"); !os.IsNotExist(err) {
			t.Errorf("the file is not destroyed: %v", err)
		}
	})
}

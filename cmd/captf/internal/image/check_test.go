package image

import (
	"maps"
	"strings"
	"testing"
)

// TestDefects checks images with one defect each: only that one must be found.
func TestDefects(t *testing.T) {
	cases := []struct {
		name  string
		spoil func(c *content)
		want  string // level, subject and a part of the message
	}{
		{"no runtime", func(c *content) { delete(c.files, "captf/runtime") }, "error runtime /captf/runtime is missing"},
		{"a folder as runtime", func(c *content) { delete(c.files, "captf/runtime"); c.files["captf/runtime/"] = entry{mode: 0o755} }, "error runtime /captf/runtime is not a regular file"},
		{"a runtime for root", func(c *content) { c.change("captf/runtime", 0o700) }, "error runtime /captf/runtime has mode 700"},
		{"a runtime that is none", func(c *content) { c.files["captf/runtime"] = entry{mode: 0o755, text: "#!/bin/sh\necho hello\n"} }, "error runtime /captf/runtime is neither"},
		{"a runtime that says nothing", func(c *content) { c.files["captf/runtime"] = entry{mode: 0o755, text: "#!/bin/sh\n"} }, "error runtime /captf/runtime is neither OpenTofu nor Terraform: asked for its version, it prints \"\""},
		{"a runtime that fails", func(c *content) { c.files["captf/runtime"] = entry{mode: 0o755, text: "#!/bin/sh\necho no; exit 3\n"} }, "error runtime /captf/runtime does not start: exit status 3: no"},
		{"a link into nothing", func(c *content) { c.files["captf/runtime"] = entry{mode: 0o777, link: "/usr/bin/tofu"} }, "error runtime /captf/runtime is missing"},
		{"a broken link as module", func(c *content) {
			delete(c.files, "captf/module/")
			c.empty()
			c.files["captf/module"] = entry{mode: 0o777, link: "/src"}
		}, "error module /captf/module is not a folder"},
		{"an empty module", func(c *content) { c.empty() }, "error module /captf/module has no .tf"},
		{"a broken module", func(c *content) { c.files["captf/module/main.tf"] = entry{mode: 0o644, text: "resource {"} }, "error module /captf/module has files that cannot be parsed"},
		{"a module with a backend", func(c *content) { c.add("captf/module/b.tf", "terraform {\n backend \"s3\" {}\n}\n") }, "warning module it declares a backend"},
		{"a module for root", func(c *content) { c.change("captf/module/main.tf", 0o600) }, "error layout 1 files or folders are not readable"},
		{"a provider for root", func(c *content) { c.change(mirrored("0.1.0")+"x", 0o744) }, "error layout 1 files or folders are not readable"},
		{"no mirror", func(c *content) { delete(c.files, mirrored("0.1.0")+"x") }, "warning providers there is no mirror"},
		{"another version", func(c *content) { c.rename(mirrored("0.1.0"), mirrored("0.2.0")) }, "error providers example.test/captf/probe: the mirror has 0.2.0, but the module wants ~> 0.1, ~> 0.1.0"},
		{"another platform", func(c *content) { c.rename("/linux_", "/plan9_") }, "error providers example.test/captf/probe: the mirror has none"},
		{"another provider", func(c *content) { c.add("captf/module/a.tf", `resource "aws_vpc" "a" {}`) }, "error providers registry.opentofu.org/hashicorp/aws: the mirror has none"},
		{"a lock file of another version", func(c *content) {
			c.add("captf/module/.terraform.lock.hcl", "provider \"example.test/captf/probe\" {\n  version = \"0.1.7\"\n}\n")
		}, "warning providers example.test/captf/probe: the lock file has 0.1.7"},
		{"a folder for root", func(c *content) { c.files["captf/"] = entry{mode: 0o700} }, "error layout 1 files or folders are not readable (or executable) for every user, such as /captf:"},
		{"a file that a Job hides", func(c *content) { c.add("captf/config/main.tf.json", "{}") }, "warning layout /captf/config/main.tf.json is hidden in a Job, which mounts a volume at /captf/config"},
		{"no folder to work in", func(c *content) { delete(c.files, "captf/work/") }, "warning layout /captf/work is not a folder of user 65532"},
		{"a folder of root to work in", func(c *content) { c.files["captf/work/"] = entry{mode: 0o755} }, "warning layout /captf/work is not a folder of user 65532"},
		{"root", func(c *content) { c.user = "" }, "warning user it runs as root"},
		{"root by number", func(c *content) { c.user = "0:0" }, "warning user it runs as root"},
		{"a name as user", func(c *content) { c.user = "nobody" }, "warning user user \"nobody\" is a name"},
		{"no label", func(c *content) { c.labels = nil }, "warning labels captf.io/contract is missing"},
		{"another contract", func(c *content) { c.labels[LabelContract] = "2" }, "error labels captf.io/contract=2"},
		{"a label of the other runtime", func(c *content) { c.labels[LabelRuntime] = Terraform }, "error labels captf.io/runtime=terraform, but the runtime is opentofu"},
	}
	for _, tt := range cases {
		t.Run(tt.name, func(t *testing.T) {
			c := complete()
			c.add("captf/module/more.tf", `terraform {
  required_providers {
    probe = { source = "example.test/captf/probe", version = "~> 0.1.0" }
  }
}`)
			tt.spoil(&c)
			var found []string
			for _, f := range looked(t, c).Check(t.Context(), true) {
				if f.Level != Good {
					found = append(found, string(f.Level)+" "+f.Subject+" "+f.Message)
				}
			}
			if len(found) != 1 || !strings.HasPrefix(found[0], strings.ReplaceAll(tt.want, ", ~>", " and ~>")) {
				t.Errorf("found %q, want one: %s", found, tt.want)
			}
		})
	}
}

func (c *content) add(name, text string) { c.files[name] = entry{mode: 0o644, text: text} }

func (c *content) empty() {
	maps.DeleteFunc(c.files, func(name string, _ entry) bool {
		return strings.HasPrefix(name, "captf/module/") && name != "captf/module/"
	})
}

func (c *content) change(name string, mode int64) {
	e := c.files[name]
	e.mode = mode
	c.files[name] = e
}

func (c *content) rename(from, to string) {
	for name, e := range c.files {
		if changed := strings.Replace(name, from, to, 1); changed != name {
			delete(c.files, name)
			c.files[changed] = e
		}
	}
}

// TestNotStarted checks that a runtime is not started if it is for another platform, or not
// trusted.
func TestNotStarted(t *testing.T) {
	c := complete()
	c.files["captf/runtime"] = entry{mode: 0o755, text: "no program"}
	if found := looked(t, c).Check(t.Context(), false); Failed(found) {
		t.Errorf("not to be run: %v", found)
	}
	delete(c.files, mirrored("0.1.0")+"x")
	c.arch = "s390x"
	if found := looked(t, c).Check(t.Context(), true); Failed(found) {
		t.Errorf("of another platform: %v", found)
	}
}

func TestModuleIsOptional(t *testing.T) {
	c := complete()
	delete(c.files, "captf/module/")
	c.empty()
	for _, f := range looked(t, c).Check(t.Context(), true) {
		if f.Level != Good {
			t.Errorf("%s: %s %s", f.Level, f.Subject, f.Message)
		}
	}
}

// The mirror has version 0.1.0 of probe, and no other provider.
func TestModuleIsReadAsByItsRuntime(t *testing.T) {
	pin := func(version string) string {
		return "terraform {\n required_providers {\n  probe = { source = \"example.test/captf/probe\", version = \"" + version + "\" }\n }\n}\n"
	}
	const jsonPin = `{"terraform": {"required_providers": {"probe": {"source": "example.test/captf/probe", "version": "0.1.0"}}}}`
	const vpc, call = `resource "aws_vpc" "a" {}`, `module "m" { source = "./old" }`
	right, wrong := pin("0.1.0"), pin("9.0.0")
	type files = map[string]string
	for name, tt := range map[string]struct {
		runtime string
		files   files
		fails   string
	}{
		"a twin replaces the pin":        {OpenTofu, files{"versions.tf": wrong, "versions.tofu": right}, ""},
		"a twin with a wrong pin":        {OpenTofu, files{"versions.tf": right, "versions.tofu": wrong}, "9.0.0"},
		"Terraform ignores a twin":       {Terraform, files{"versions.tf": right, "versions.tofu": wrong}, ""},
		"Terraform reads the original":   {Terraform, files{"versions.tf": wrong, "versions.tofu": right}, "9.0.0"},
		"Terraform ignores a broken one": {Terraform, files{"a.tofu": "resource {"}, ""},
		"an override":                    {Terraform, files{"versions.tf": wrong, "override.tf": right}, ""},
		"an override in JSON":            {OpenTofu, files{"versions.tf": wrong, "a_override.tf.json": jsonPin}, ""},
		"the last override wins":         {OpenTofu, files{"a_override.tf": right, "b_override.tf": wrong}, "9.0.0"},
		"only the name of an override":   {OpenTofu, files{"versions.tf": wrong, "override.old.tf": right}, "9.0.0"},
		"an override of a provider":      {OpenTofu, files{"vpc.tf": vpc, "override.tf": `resource "aws_vpc" "a" { provider = probe }`}, ""},
		"an override keeps a provider":   {OpenTofu, files{"vpc.tf": `resource "aws_vpc" "a" { provider = probe }`, "override.tf": vpc}, ""},
		"an override of a source":        {OpenTofu, files{"z.tf": call, "old/a.tf": vpc, "new/a.tf": right, "override.tf": `module "m" { source = "./new" }`}, ""},
		"an override keeps a source":     {OpenTofu, files{"z.tf": call, "old/a.tf": vpc, "override.tf": `module "m" { n = 1 }`}, "hashicorp/aws"},
		"an override is for one module":  {OpenTofu, files{"z.tf": call, "old/a.tf": wrong, "override.tf": right}, "9.0.0"},
		"a twin in a called module":      {OpenTofu, files{"z.tf": call, "old/a.tf": wrong, "old/a.tofu": right}, ""},
		"a source from a local":          {OpenTofu, files{"versions.tf": strings.Replace(wrong, `"example.test/captf/probe"`, "local.source", 1)}, ""},
		"no source":                      {OpenTofu, files{"versions.tf": strings.Replace(wrong, `source = "example.test/captf/probe",`, "", 1)}, "hashicorp/probe"},
		"a broken called module":         {OpenTofu, files{"z.tf": call, "old/a.tf": "resource {"}, "read: old/a.tf:1"},
	} {
		t.Run(name, func(t *testing.T) {
			c := complete()
			c.labels[LabelRuntime] = tt.runtime
			for file, text := range tt.files {
				c.add("captf/module/"+file, text)
			}
			var errors string
			for _, f := range looked(t, c).Check(t.Context(), false) {
				if f.Level == Bad {
					errors += f.Message + "\n"
				}
			}
			if (errors == "") != (tt.fails == "") || !strings.Contains(errors, tt.fails) {
				t.Errorf("errors = %q, want %q", errors, tt.fails)
			}
		})
	}
}

package input

import "testing"

func TestWhichRootsListTheirOwnFolder(t *testing.T) {
	for text, want := range map[string]bool{
		`fileset(path.module, "**")`:           true,
		`fileset("${path.root}/", "**/*.py")`:  true,
		`source_dir = "."`:                     true,
		`source_dir = path.module`:             true,
		`fileset(path.module, "src/**")`:       false,
		`fileset("${path.module}/site", "**")`: false,
		`source_dir = "./src"`:                 false,
		`source_dir = "${path.module}/src"`:    false,
	} {
		if listsOwnFolder().MatchString(text+"\n") != want {
			t.Errorf("%s: want %t", text, want)
		}
	}
}

func TestOnlyARealListingKeepsTheDataDirectoryOut(t *testing.T) {
	const provisioner = "resource \"terraform_data\" \"a\" {\n  provisioner \"local-exec\" { command = \"true\" }\n}\n"
	for text, isRelative := range map[string]bool{
		`# source_dir = path.module`:                           true,
		`data "archive_file" "a" { source_dir = path.module }`: false,
	} {
		env, remove := afterInit(t, t.TempDir(), provisioner+text+"\n", "").RelativeDataDir()
		remove()
		if (len(env) > 0) != isRelative {
			t.Errorf("%s: the command gets %q", text, env)
		}
	}
}

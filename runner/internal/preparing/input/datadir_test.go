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

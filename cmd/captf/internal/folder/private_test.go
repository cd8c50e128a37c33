package folder

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/test/filetest"
)

func TestPrivateFileIsLeftOutOnlyOnEvidence(t *testing.T) {
	const (
		unknown   = `locals { a = fileset(data.a.b.dir, "*") }`
		archive   = "data \"archive_file\" \"a\" {\nsource_dir = \"../api\"\n"
		skips     = archive + "excludes = [\".env\"]\n}\n"
		program   = `data "external" "a" { program = ["./a"] }`
		remote    = `module "m" { source = "a/b/c" }`
		stage     = track + `touch stage.tfvars`
		api       = track + `mkdir ../api; touch ../api/.env ../api/app.py`
		skipsMore = archive + "excludes = [\".venv\", \"*.json\"]\n}\n"
		more      = api + `; rm ../api/.env; mkdir -p ../api/.venv/lib; touch ../api/keys.json ../api/.venv/lib/a ../api/.venv/lib/b`
		ownFolder = "data \"archive_file\" \"a\" {\nsource_dir = path.module\nexcludes = [\"*.tf*\", \".terraform*\", \"terraform.d\"]\n}\n"
	)
	for name, row := range map[string]struct{ config, script, include, given, settings, refusal, kept, leftOut string }{
		"files of a shell":        {script: track + `touch .env .envrc .env.local`, refusal: `[".env" ".env.local" ".envrc"]`},
		"without git":             {script: `touch .env stage.tfvars`, refusal: `[".env"]`},
		"in a called module":      {config: `module "m" { source = "../../modules/m" }`, script: `: >../../modules/m/main.tf; ` + track + `touch ../../modules/m/.env`, refusal: "modules/m/.env"},
		"behind a link":           {script: track + `touch ../../.env; ln -s ../../.env .`, refusal: "../../.env"},
		"samples and other names": {script: track + `touch .env.example sample.tfvars .environment`, kept: "sample.tfvars"},
		"tracked":                 {script: `touch .env stage.tfvars; ` + track, kept: "stage.tfvars"},
		"loaded by the runtime":   {script: track + `touch terraform.tfvars prod.tfvars; ln -s prod.tfvars a.auto.tfvars`, kept: "prod.tfvars"},
		"read by the root":        {config: `locals { a = file(".env") }`, script: track + `touch .env`, kept: ".env"},
		"read through a link":     {config: `locals { a = fileset("link", "*") }`, script: track + `mkdir d; touch d/stage.tfvars; ln -s d link`, kept: "d/stage.tfvars"},
		"packed by the root":      {config: archive + "}", script: api, kept: "../api/.env"},
		"confirmed":               {script: stage, include: "stage.tfvars", kept: "stage.tfvars"},

		"another environment":       {script: stage + ` prod.tfvars`, given: "prod.tfvars", kept: "prod.tfvars", leftOut: "stage.tfvars"},
		"what only that names":      {script: track + `touch ../stage.pem; echo 'key = "../stage.pem"' >stage.tfvars`, leftOut: "../stage.pem"},
		"values in a subfolder":     {script: track + `mkdir stage; touch stage/terraform.tfvars`, leftOut: "stage/terraform.tfvars"},
		"excluded from the archive": {config: skips, script: api, kept: "../api/app.py", leftOut: "../api/.env"},
		"the backend's settings":    {script: stage, settings: "stage.tfvars", leftOut: "stage.tfvars"},
		"those beside a program":    {config: program, script: stage, settings: "stage.tfvars", kept: "stage.tfvars"},

		"any file that an archive excludes":      {config: skipsMore, script: more, kept: "../api/app.py", leftOut: "../api/keys.json"},
		"any folder":                             {config: skipsMore, script: more + `; truncate -s 600M ../api/.venv/big; ln -s "$PWD/../../.." ../api/.venv/out`, leftOut: "../api/.venv/lib/a"},
		"excluded, without git":                  {config: skipsMore, script: strings.TrimPrefix(more, track), leftOut: "../api/keys.json"},
		"excluded beside a program, without git": {config: skipsMore + program, script: strings.TrimPrefix(more, track), kept: "../api/keys.json"},
		"excluded but tracked":                   {config: skipsMore, script: more + `; git add ../api/keys.json`, kept: "../api/keys.json"},
		"excluded but read":                      {config: skipsMore + `locals { a = file("../api/keys.json") }`, script: more, kept: "../api/keys.json"},
		"excluded but loaded":                    {config: ownFolder, script: track + `touch new.tf terraform.tfvars .terraform.lock.hcl; mkdir terraform.d; touch terraform.d/p`, kept: "terraform.d/p"},
		"excluded beside a program":              {config: skipsMore + program, script: more, refusal: "../api/.venv/lib/a"},
		"an excluded folder is confirmed":        {config: skipsMore + program, script: more + `; rm ../api/keys.json`, include: "../api/.venv", kept: "../api/.venv/lib/a"},
		"excluded, but packed through a link": {
			config: skipsMore, script: more + `; ln -s .venv/lib ../api/lib`, refusal: "../api/.venv/lib/a",
		},

		"a program may read it":           {config: program, script: stage, refusal: "stage.tfvars"},
		"a local command may":             {config: `data "local_command" "a" { command = "./a" }`, script: stage, refusal: "stage.tfvars"},
		"a downloaded module may":         {config: remote, script: stage, refusal: "stage.tfvars"},
		"a program beside the archive":    {config: skips + program, script: api, refusal: "../api/.env"},
		"a provider gets its folder":      {config: skips + `resource "image" "a" { context = "../api" }`, script: api, refusal: "../api/.env"},
		"a provider gets the file":        {config: `resource "a" "b" { source = format("%s.tfvars", "stage") }`, script: stage, refusal: "stage.tfvars"},
		"a path that is partly known":     {config: `locals { a = file("${data.a.b.env}.tfvars") }`, script: stage, refusal: "stage.tfvars"},
		"a name in an unknown expression": {config: `resource "a" "b" { source = one(["stage.tfvars"]) }`, script: stage, refusal: "stage.tfvars"},
		"a file in JSON":                  {script: `echo {} >a.tf.json; ` + stage, refusal: "stage.tfvars"},

		"--include of the root confirms no private file":  {config: unknown, script: track + `touch .env`, include: ".", refusal: "does not track"},
		"--include of a private file confirms no listing": {config: unknown, script: track + `touch .env`, include: ".env", refusal: "not known before the run"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir, _ := filepath.EvalSymlinks(repository(t, row.config, row.script))
			paths := func(name string) []string {
				if name == "" {
					return nil
				}
				return []string{filepath.Join(dir, name)}
			}
			o := Options{Include: paths(row.include), Given: paths(row.given), Settings: paths(row.settings)}
			if _, err := o.Pack(dir); err != nil {
				t.Errorf("a destroy is refused: %v", err)
			}
			o.ForApply = true
			upload, err := o.Pack(dir)
			if (err != nil) != (row.refusal != "") || err != nil && !strings.Contains(err.Error(), row.refusal) {
				t.Fatalf("got %v, want %q", err, row.refusal)
			}
			// Follow the advice, for one file at a time.
			for advised := 0; err != nil && row.include == "" && advised < 3; advised++ {
				advice := ignoreAdvice.FindStringSubmatch(err.Error())
				before, _ := os.ReadFile(advice[2])
				filetest.Put(t, advice[2], string(before)+advice[1]+"\n")
				if upload, err = o.Pack(dir); err != nil && advised == 2 {
					t.Fatalf("the advice does not end the refusal: %v", err)
				}
			}
			has := func(name string) bool { return slices.Contains(upload.Paths, filepath.Join(dir, name)) }
			if has(cmp.Or(row.leftOut, row.refusal)) || row.kept != "" && !has(row.kept) {
				t.Errorf("the upload has %q", upload.Paths)
			}
		})
	}
}

func TestExcludedFolderLeavesNoTrace(t *testing.T) {
	const config = "data \"archive_file\" \"a\" {\nsource_dir = \"api\"\nexcludes = [\".venv/**\"]\n}"
	upload, err := Options{ForApply: true}.Pack(repository(t, config, track+`mkdir -p api/.venv/lib api/empty; touch api/.venv/lib/a`))
	if err != nil {
		t.Fatal(err)
	}
	job, err := unpack(t, upload)
	if err != nil {
		t.Fatal(err)
	}
	sh(t, job, `test -d api/empty -a ! -e api/.venv`)
}

var ignoreAdvice = regexp.MustCompile(`the line (\S+) in '?(.*\.terraformignore)`)

func TestHugeConfigurationIsRefusedUnread(t *testing.T) {
	dir := filetest.Tree(t, map[string]string{"main.tf": `locals { a = templatefile("huge.tpl", {}) }`, "huge.tf": "", "huge.tpl": ""})
	if err := errors.Join(os.Truncate(dir+"/huge.tf", 2<<30), os.Truncate(dir+"/huge.tpl", 2<<30)); err != nil {
		t.Fatal(err)
	}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	_, err := Options{ForApply: true}.Pack(dir)
	runtime.ReadMemStats(&after)
	if used := after.TotalAlloc - before.TotalAlloc; !errors.Is(err, ErrTooLarge) || !strings.Contains(err.Error(), `"huge.tf"`) || used > 100<<20 {
		t.Errorf("got %v, with %d MiB", err, used>>20)
	}
}

// The time for each file must not grow with their number.
func BenchmarkCheckPrivate(b *testing.B) {
	for _, n := range []int{2000, 20000} {
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			files := map[string]string{"main.tf": `locals { a = fileset(".", "**") }`}
			for i := range n {
				files[fmt.Sprint(".env.", i)] = ""
			}
			found, err := gather(filetest.Tree(b, files), Options{})
			for err == nil && b.Loop() {
				err = found.checkPrivate(nil)
			}
			if err != nil {
				b.Fatal(err)
			}
		})
	}
}

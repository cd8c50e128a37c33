package folder

import (
	"path/filepath"
	"strings"
	"testing"
)

func TestChecksForAnApply(t *testing.T) {
	const (
		unknown = `locals { a = fileset(data.a.b.dir, "*") }`
		archive = "data \"archive_file\" \"a\" {\nsource_dir = \"app\"\n"
	)
	external := func(script string) string { return `data "external" "a" { program = ["sh", "-c", "` + script + `"] }` }
	for name, row := range map[string]struct{ config, script, include, given, refusal string }{
		"files of a shell":          {script: track + `touch .env .envrc .env.local`, refusal: `[".env" ".env.local" ".envrc"]`},
		"without git":               {script: `touch .env stage.tfvars`, refusal: `[".env"]`},
		"another environment":       {script: track + `touch prod.tfvars stage.tfvars.json`, given: "prod.tfvars", refusal: `["stage.tfvars.json"]`},
		"values in a subfolder":     {script: track + `mkdir stage; touch stage/terraform.tfvars`, refusal: "stage/terraform.tfvars"},
		"in a called module":        {config: `module "m" { source = "../../modules/m" }`, script: `: >../../modules/m/main.tf; ` + track + `touch ../../modules/m/.env`, refusal: "modules/m/.env"},
		"behind a link":             {script: track + `touch ../../.env; ln -s ../../.env .`, refusal: "../../.env"},
		"samples and other names":   {script: track + `touch .env.example sample.tfvars .environment`},
		"tracked":                   {script: `touch .env stage.tfvars; ` + track},
		"ignored":                   {script: track + `touch .env; echo .env >.terraformignore`},
		"loaded by the runtime":     {script: track + `touch terraform.tfvars prod.tfvars; ln -s prod.tfvars a.auto.tfvars`},
		"read by the root":          {config: `locals { a = file(".env") }`, script: track + `touch .env`},
		"packed by the root":        {config: archive + "}", script: track + `mkdir app; touch app/.env`},
		"excluded from the archive": {config: archive + "excludes = [\".env\"]\n}", script: track + `mkdir app; touch app/.env`, refusal: "app/.env"},
		"confirmed":                 {script: track + `touch .env`, include: ".env"},

		"--include of the root confirms no private file":  {config: unknown, script: track + `touch .env`, include: ".", refusal: "does not track"},
		"--include of a private file confirms no listing": {config: unknown, script: track + `touch .env`, include: ".env", refusal: "not known before the run"},

		"a question to git":             {config: external("echo $(git rev-parse HEAD)"), script: track, refusal: "main.tf:1 asks git"},
		"a question with a fallback":    {config: external("echo $${TAG:-$(git describe)}"), script: track},
		"a question outside a checkout": {config: external("echo $(git rev-parse HEAD)"), script: "true"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := repository(t, row.config, row.script)
			var o Options
			if row.include != "" {
				o.Include = []string{filepath.Join(dir, row.include)}
			}
			if row.given != "" {
				o.Given = []string{filepath.Join(dir, row.given)}
			}
			if _, err := o.Pack(dir); err != nil {
				t.Errorf("a destroy is refused: %v", err)
			}
			o.ForApply = true
			_, err := o.Pack(dir)
			if (err != nil) != (row.refusal != "") || err != nil && !strings.Contains(err.Error(), row.refusal) {
				t.Errorf("got %v, want %q", err, row.refusal)
			}
		})
	}
}

//go:build integration

package launchcmd

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestUsage(t *testing.T) {
	term := setUp(t)
	empty, files := t.TempDir(), t.TempDir()
	broken := func(name string) string {
		path := filepath.Join(files, name)
		if err := os.WriteFile(path, []byte("size ="), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	for want, args := range map[string][]string{
		"want one STACK":                                   {"apply"},
		"--image is missing":                               {"apply", "tc/prod"},
		`kind "pod" is unknown`:                            {"apply", "pod/prod", "--image", "i"},
		"is not a DNS subdomain":                           {"apply", "tc/Prod", "--image", "i"},
		"--approve is empty":                               term.args("destroy", "--approve", ""),
		`--approve "p2:abc"`:                               term.args("apply", "--approve", "p2:abc"),
		`--approve "` + strings.Repeat("a1", 32):           term.args("apply", "--approve", strings.Repeat("a1", 32)),
		`--image "ops/Module:x" is not an image reference`: {"apply", "tc/prod", "--image", "ops/Module:x"},
		"-f and --module cannot be combined":               term.args("apply", "--module", "/m"),
		"--output-name is for --module":                    term.args("apply", "--output-name", "x"),
		"the URL has a login":                              {"apply", "tc/prod", "--image", "i", "--root", "git::https://me:pw@example.com/a"},
		"--backup is missing":                              term.args("restore"),
		`-o "table"`:                                       term.args("apply", "-o", "table"),
		`--image-pull-policy "Sometimes"`:                  term.args("apply", "--image-pull-policy", "Sometimes"),
		`--memory "much"`:                                  term.args("apply", "--memory", "much"),
		"--lock-timeout 5m0s is not below --deadline 1m0s": term.args("apply", "--deadline", "1m"),
		"--deadline 0s, --grace 10m0s: want":               term.args("apply", "--deadline", "0"),
		"--deadline 1h0m0s, --grace 0s: want":              term.args("apply", "--grace", "0"),
		`--module "captf/module": want a path`:             {"apply", "tc/prod", "--image", "i", "--module", "captf/module"},
		`"tc/prod/x" is not KIND/NAME`:                     {"attach", "tc/prod/x"},
		"--note is empty":                                  {"cancel", "prod", "--note", ""},
		"--retries -1: want 0 or more":                     term.args("apply", "--retries=-1"),
		`-o "yaml": want json`:                             {"attach", "job", "-o", "yaml"},
		"it has no .tf":                                    {"apply", "tc/prod", "--image", "i", "-f", empty},
		"no such file":                                     {"apply", "tc/prod", "--image", "i", "-f", filepath.Join(empty, "x")},
		"--var-file":                                       term.args("apply", "--var-file", filepath.Join(empty, "x")),
		broken("a.tfvars") + ":1":                          {"apply", "tc/prod", "--image", "i", "--var-file", broken("a.tfvars")},
		broken("b.json") + " is not":                       {"apply", "tc/prod", "--image", "i", "--var-file", broken("b.json")},
		"want the name of one Job":                         {"attach"},
		`unknown operation "frob"`:                         {"frob", "tc/prod"},
		`--image "Bad Image!!"`:                            {"apply", "tc/prod", "--image", "Bad Image!!", "-f", term.dir},
		`unknown operation "paln"`:                         {"paln", "tc/prod", "--image", "i"},
		`unknown field "spec.tolerations"`:                 term.args("apply", "--job-patch", term.write("a.yaml", "spec: {tolerations: []}")),
		"want one YAML or JSON object":                     term.args("apply", "--job-patch", term.write("b.yaml", "")),
		"--job-patch":                                      term.args("apply", "--job-patch", filepath.Join(empty, "x")),
		"is not the name of a PersistentVolumeClaim":       term.args("apply", "--provider-cache", "/cache"),
		"write 512Mi":                                      term.args("apply", "--memory", "512m"),
		"--root cannot be combined":                        term.args("apply", "--root", "/m"),
		"for a folder of this machine use -f":              {"apply", "tc/prod", "--image", "i", "--root", "envs/prod"},
		broken("c.tfvars") + ":1":                          {"apply", "tc/prod", "--image", "i", "-f", term.dir, "--var-file", broken("c.tfvars")},
	} {
		term.clear()
		if code := term.run(args...); code != 2 || !strings.Contains(term.err.String(), want) {
			t.Errorf("captf launch %v: exit code %d, want 2 and %q:\n%s", args, code, want, term.err)
		}
	}
	term.must(1, term.args("apply", "--provider-cache", "missing")...)
	term.says(term.err, `--provider-cache: persistentvolumeclaims "missing" not found`)
	if len(term.jobs()) > 0 {
		t.Error("a Job was started")
	}
}

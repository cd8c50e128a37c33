//go:build integration

package launchcmd

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/runner/state/chunks"
)

func TestHugeFileOfTheRootIsRefusedUnread(t *testing.T) {
	for name, says := range map[string]string{"terraform.tfvars": "terraform.tfvars is larger than 64 MiB", "terraform.tfstate": "is a state of this root"} {
		term := setUp(t)
		if err := os.Truncate(term.write(name, ""), 2<<30); err != nil {
			t.Fatal(err)
		}
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		term.must(2, term.args("apply", "--dry-run")...)
		runtime.ReadMemStats(&after)
		term.says(term.err, says)
		if used := (after.TotalAlloc - before.TotalAlloc) >> 20; used > 500 {
			t.Errorf("%s took %d MiB", name, used)
		}
	}
}

func TestFolderThatWasRunBefore(t *testing.T) {
	const s3 = "terraform {\n backend \"s3\" { key = \"dev\" }\n}"
	for name, row := range map[string]struct {
		file, config string // below the top of the repository; the root is in prod
		text         string // if empty, a state of serial 5 and the object's lineage
		serial, has  int    // of the object's state: 0 for none, and its number of resources
		code         int
		says         string
	}{
		"by hand":                         {file: "prod/terraform.tfstate", code: 2, says: "captf state push -n"},
		"by a local run":                  {file: ".captf/state/prod/state.tfstate", code: 2, says: "captf state push -n"},
		"by a run with --state":           {file: ".captf/env/dev/state/prod/state.tfstate", code: 2, says: "env/dev/state/prod"},
		"only planned since":              {file: "prod/terraform.tfstate", serial: 6, code: 2, says: "create everything again"},
		"pushed":                          {file: "prod/terraform.tfstate", serial: 5, has: 1, says: "warning: the Job does not use"},
		"applied after the push":          {file: "prod/terraform.tfstate", serial: 4, has: 1, code: 2, says: "(serial 5, not 4)"},
		"before it had a backend":         {file: "prod/terraform.tfstate", config: s3, code: 2, says: "init -migrate-state"},
		"in a workspace":                  {file: "prod/.terraform/environment", text: "blue", code: 2, says: `workspace "blue"`},
		"with another key":                {file: "prod/.terraform/terraform.tfstate", config: s3, text: `{"backend":{"config":{"key":"prod"}}}`, code: 2, says: "another key"},
		"with a key that the block lacks": {file: "prod/.terraform/terraform.tfstate", config: "terraform {\n backend \"gcs\" {}\n}", text: `{"backend":{"config":{"prefix":"prod"}}}`, code: 2, says: "--backend-config prefix=prod"},
		"with the same key":               {file: "prod/.terraform/terraform.tfstate", config: s3, text: `{"backend":{"config":{"key":"dev","acl":null}}}`},
	} {
		t.Run(name, func(t *testing.T) {
			term, lineage := setUp(t), "other"
			if term.kubelet.Resources = row.has; row.serial > 0 {
				if err := term.kubelet.WriteState(t.Context(), row.serial, ""); err != nil {
					t.Fatal(err)
				}
				set, err := chunks.API{Secrets: term.client.CoreV1().Secrets(term.namespace)}.Gather(t.Context(), term.object)
				if err != nil {
					t.Fatal(err)
				}
				sum, _ := set.Read(false)
				lineage = sum.Lineage
			}
			text := cmp.Or(row.text, fmt.Sprintf(`{"version":4,"serial":5,"lineage":%q,"resources":[{}]}`, lineage))
			term.dir = filepath.Join(filetest.Tree(t, map[string]string{"prod/main.tf": row.config, row.file: text}), "prod")
			term.must(row.code, term.args("apply", "--dry-run")...)
			term.says(term.err, row.says)
		})
	}
}

// Only its serial shows that an encrypted state is the empty one which a plan has left.
func TestLocalStateBesideAnEncryptedOne(t *testing.T) {
	for name, row := range map[string]struct {
		op, lineage  string // the lineage of the local state
		serial, code int
		says         string
	}{
		"only planned": {"apply", "local", 1, 2, "create everything again"},
		"applied":      {"apply", "local", 2, 0, "warning: the Job does not use"},
		"pushed":       {"apply", "l-1", 1, 0, "warning: the Job does not use"},
		"a destroy":    {"destroy", "local", 1, 0, "warning: the Job does not use"},
	} {
		t.Run(name, func(t *testing.T) {
			term := setUp(t)
			if err := term.kubelet.WriteState(t.Context(), row.serial, encrypted); err != nil {
				t.Fatal(err)
			}
			term.write("terraform.tfstate", fmt.Sprintf(`{"version":4,"serial":1,"lineage":%q,"resources":[{}]}`, row.lineage))
			term.must(row.code, term.args(row.op, "--dry-run")...)
			term.says(term.err, row.says)
		})
	}
}

package backend

import (
	"fmt"
	"maps"
	"os"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/runner/internal/preparing/workdir"
)

// initialised returns the choice for a directory in which init has recorded this backend. The environment is in words.
func initialised(t *testing.T, kind, config, environ string) (Choice, error) {
	dir := workdir.At(t.TempDir())
	filetest.Put(t, dir.Configured(), fmt.Sprintf(`{"backend": {"type": %q, "config": {%s}}}`, kind, config))
	return Sources{Dir: dir, Environ: strings.Fields(environ), PodNamespace: "ns"}.Initialised()
}

func TestEachStateHasOneName(t *testing.T) {
	const app = `"bucket": "b", "key": "app"`
	type way struct{ kind, config, environ string }
	seen := map[string]way{}
	for _, state := range [][]way{ // each row has ways to reach one state
		{
			{"s3", app, ""}, {"s3", app + `, "access_key": "a", "profile": "p", "region": "r", "assume_role": {"role_arn": "x"}`, "AWS_PROFILE=q AWS_ACCESS_KEY_ID=b"},
			{"s3", app + `, "endpoint": null, "endpoints": {"s3": null, "sts": "http://sts"}, "workspace_key_prefix": "unused"`, "TF_WORKSPACE=default"},
		},
		{{"s3", app, "TF_WORKSPACE=prod"}},
		{{"s3", app + `, "workspace_key_prefix": "envs"`, "TF_WORKSPACE=prod"}},
		{{"s3", `"bucket": "b", "key": "a@app"`, ""}},
		{{"s3", `"bucket": "b", "key": "b@app"`, ""}},
		{{"s3", `"bucket": "b", "key": "user=a/app"`, ""}},
		{{"s3", `"bucket": "b", "key": "user=b/app"`, ""}},
		{
			{"s3", app + `, "endpoints": {"s3": "http://one", "iam": null}`, "AWS_ENDPOINT_URL_S3=http://overridden"},
			{"s3", app + `, "endpoint": "http://one"`, ""}, {"s3", app, "AWS_ENDPOINT_URL=http://one"},
		},
		{{"s3", app, "AWS_ENDPOINT_URL_S3=http://two AWS_ENDPOINT_URL=http://one"}},
		{{"oss", app, ""}},
		{{"http", `"address": "https://h/a"`, "TF_HTTP_PASSWORD=x"}, {"http", "", "TF_HTTP_ADDRESS=https://me:pass@h/a"}},
		{{"http", "", "TF_HTTP_ADDRESS=https://h/b"}},
		{{"pg", `"conn_str": "postgres://me:pass@h/db"`, "PGUSER=x"}, {"pg", "", "PG_CONN_STR=postgres://you@h/db?password=p"}},
		{{"pg", `"conn_str": "host=h dbname=db"`, ""}, {"pg", `"conn_str": "host=h user=me password='a b' dbname=db"`, ""}},
		{{"pg", "", "PGHOST=h PGDATABASE=one"}},
		{{"pg", "", "PGHOST=h PGDATABASE=two"}},
		{{"consul", `"path": "p"`, "CONSUL_HTTP_ADDR=one"}},
		{{"consul", `"path": "p"`, "CONSUL_HTTP_ADDR=two"}},
	} {
		name := ""
		for i, w := range state {
			choice, err := initialised(t, w.kind, w.config, w.environ)
			if err != nil {
				t.Fatal(w, err)
			}
			got := choice.Beside.Values["secret_suffix"]
			if other, isTaken := seen[got]; i == 0 && isTaken {
				t.Errorf("%v has the name of %v", w, other)
			} else if i > 0 && got != name {
				t.Errorf("%v has another name than %v", w, state[0])
			}
			name, seen[got] = got, w
		}
	}
}

func TestStatesThatHaveNoJournal(t *testing.T) {
	const beside = `"secret_suffix": "s", "namespace": "ns"`
	for _, c := range []struct {
		kind, config, environ string
		isUsable              bool
	}{
		{"", "", "", false}, {"local", `"path": "/state"`, "", false}, {"remote", "", "", false}, {"cloud", "", "", false}, {"future", "", "", false},
		{"kubernetes", beside, "KUBE_NAMESPACE=other", true},
		{"kubernetes", `"secret_suffix": "s"`, "KUBE_NAMESPACE=ns", true},
		{"kubernetes", `"secret_suffix": "s"`, "", false},
		{"kubernetes", beside, "TF_WORKSPACE=prod", false},
		{"kubernetes", beside, "KUBE_CONFIG_PATH=config KUBE_CTX=other", false},
		{"kubernetes", beside, "KUBE_IN_CLUSTER_CONFIG=true KUBE_CTX=ignored", true},
	} {
		if choice, err := initialised(t, c.kind, c.config, c.environ); (err == nil) != c.isUsable || err == nil && choice.Beside != nil {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

// Journals are stored under these names, so no release may change them.
func TestStoredNamesStay(t *testing.T) {
	text, err := os.ReadFile("../../../e2e/compat/testdata/wrap-names.txt")
	if err != nil {
		t.Fatal(err)
	}
	untested := maps.Clone(whereabouts)
	for line := range strings.Lines(string(text)) {
		if strings.HasPrefix(line, "#") {
			continue
		}
		row := strings.Split(strings.TrimSuffix(line, "\n"), "\t")
		choice, err := initialised(t, row[1], row[2], strings.TrimPrefix(row[3], "-"))
		if err != nil || choice.Beside.Values["secret_suffix"] != row[0] {
			t.Errorf("%s is now named %v: %v", row[0], choice.Beside.Values["secret_suffix"], err)
		}
		delete(untested, row[1])
	}
	if len(untested) > 0 {
		t.Errorf("no name is pinned for %v", untested)
	}
}

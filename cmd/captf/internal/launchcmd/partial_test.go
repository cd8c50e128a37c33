//go:build integration

package launchcmd

import (
	"path/filepath"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/internal/test/gittest"
	"github.com/captf/captf-runner/internal/test/jobtest"
)

// An apply that has failed or had targets may have created what the next one would delete.
func TestDoubtsAfterAPartialApply(t *testing.T) {
	t.Parallel()
	type step struct {
		git, flags string
		end        jobtest.End
	}
	const missed, stale, target = "no value", "of the trunk", " --target a.b"
	failed, done := jobtest.Unfinished, jobtest.Succeeded
	merged := func(flags string, end jobtest.End) step { return step{"merge database", flags, end} }
	old, revert := step{git: "switch old"}, step{git: "revert --no-edit HEAD"}
	for name, tt := range map[string]struct {
		steps []step // the last one is judged
		says  string
	}{
		"a --var of a failed apply":      {[]step{{"", "--var env=prod", failed}, {}}, missed},
		"a --var-file of a failed apply": {[]step{{"", "--var-file FILE", failed}, {}}, "another value or none for env"},
		"a --var of an earlier target":   {[]step{{"", "--var env=prod" + target, done}, {"", "--var size=1" + target, done}, {flags: "--var size=1"}}, missed},
		"a merge that has failed":        {[]step{merged("", failed), old}, stale},
		"a merge with an earlier target": {[]step{merged(target, done), {"switch old", target, done}, {}}, stale},

		"the same command again": {[]step{merged("--var env=prod", failed), {flags: "--var env=prod"}}, ""},
		"a revert":               {[]step{merged("--var-file FILE", failed), revert}, ""},
		"a complete apply since": {[]step{merged("--var env=prod"+target, done), {"switch old", "", done}, {}}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			term, repos := setUp(t), gittest.New(t)
			git := func(line string) string { return repos.Git("origin", strings.Fields(line)...) }
			top := git("rev-parse --show-toplevel")
			commit := func(file, text string) {
				filetest.Put(t, filepath.Join(top, file), text)
				git("add --all")
				git("commit --message=" + file)
			}
			commit("main.tf", "variable \"env\" { default = \"staging\" }\nvariable \"size\" { default = 0 }")
			for _, branch := range []string{"old", "database"} {
				git("switch --create " + branch + " main")
				commit(branch+".tf", "locals {}")
			}
			git("switch main")
			file, folder := term.write("prod.tfvars", `env = "prod"`), "--image one -f "+top+" "
			term.runs("apply", folder, done, 1)
			for i, s := range tt.steps {
				if s.git != "" {
					git(s.git)
				}
				flags := folder + strings.ReplaceAll(s.flags, "FILE", file)
				if i < len(tt.steps)-1 {
					term.runs("apply", flags, s.end, i+2)
				} else {
					term.must(0, strings.Fields("apply tc/prod --detach "+flags)...)
				}
			}
			job, err := term.client.BatchV1().Jobs(term.namespace).Get(t.Context(), term.job(), metav1.GetOptions{})
			if err != nil {
				t.Fatal(err)
			}
			args := strings.Join(job.Spec.Template.Spec.Containers[0].Args, " ")
			if strings.Contains(args, "--doubt") != (tt.says != "") || !strings.Contains(args, tt.says) {
				t.Errorf("the runner gets %s; want the doubt %q", args, tt.says)
			}
		})
	}
}

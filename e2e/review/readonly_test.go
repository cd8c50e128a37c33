//go:build matrix

package review

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	rbacv1 "k8s.io/api/rbac/v1"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/s3test"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// wantReadOnly runs a check that has something to save, and may not.
func wantReadOnly(t *testing.T, f *harness.Fixture, flags ...string) harness.Outcome {
	t.Helper()
	o := f.Must(t, 0, "drift", append(flags, "--lock-timeout=20s")...)
	advisesPush := strings.Contains(o.Stdout+o.Stderr, "push")
	if !o.Result.Drift.SaveRefused || o.Result.State != nil || advisesPush || harness.Exists(f.ErroredPath()) {
		t.Errorf("want a refused save, and no rescue\n%s", o)
	}
	wantText(t, o.Stderr, "this run may not write")
	return o
}

func TestDriftWithARoleThatOnlyReadsAndLocks(t *testing.T) {
	for _, release := range tools.Sample(t, tools.Releases(t)) {
		t.Run(release.String(), func(t *testing.T) {
			f, k := harness.ClusterFixture(t, release.Runtime)
			f.Write(t, "main.tf", probeHead+undeletable)
			f.Must(t, 0, "apply")
			k.Kubeconfig = k.Server.Kubeconfig(t, k.Object.Namespace, []rbacv1.PolicyRule{
				{APIGroups: []string{""}, Resources: []string{"secrets"}, Verbs: []string{"get", "list"}},
				{APIGroups: []string{"coordination.k8s.io"}, Resources: []string{"leases"}, Verbs: []string{"get", "create", "update"}},
			})
			f.Env = append(f.Env, "ZONE=south")
			harness.WantFree(t, f, wantReadOnly(t, f, "--fail-on-drift"))
		})
	}
}

func TestDriftOnAReadOnlyServer(t *testing.T) {
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		f, faults := harness.Faulty(t, runtime)
		rescueDir := "--rescue-dir=" + t.TempDir()
		f.Write(t, "zone.tf", zoneOutput)
		f.Must(t, 0, "apply", rescueDir)
		f.Env = append(f.Env, "ZONE=south")
		faults.Harms(harness.When(harness.WritesState, harness.Unauthorized))
		harness.WantFree(t, f, wantReadOnly(t, f, rescueDir))
		faults.Harms(harness.When(harness.WritesState, harness.Denied))
		harness.Overwrite(t, f.Files+"/first", "changed by hand")
		if o := f.Run(t, "drift", rescueDir, "--fail-on-drift", "--outputs-file=outputs.json"); o.Code != result.ExitDrift || !o.Result.Drift.SaveRefused {
			t.Errorf("exit %d\n%s", o.Code, o)
		}

		where := f.Must(t, result.ExitPerson, "apply", rescueDir, "--checkpoint=false", "--var=content=two").Result.State.Where
		rescued, _ := os.ReadFile(where)
		f.Must(t, result.ExitPerson, "drift", rescueDir) // its answer would be about an outdated state
		if left, err := os.ReadFile(where); err != nil || !bytes.Equal(left, rescued) {
			t.Errorf("the check has not left the apply's state alone: %v", err)
		}
		faults.Harms(nil)
		f.WantNothingToDo(t, rescueDir, "--var=content=two")
	})
}

func TestDriftOnAReadOnlyBucket(t *testing.T) {
	harness.EitherRuntime(t, func(t *testing.T, runtime tools.Runtime) {
		buckets := t.TempDir()
		if err := os.Mkdir(buckets+"/states", 0o700); err != nil {
			t.Fatal(err)
		}
		gateway, _ := url.Parse(s3test.Start(t, buckets))
		var readOnly atomic.Bool
		policy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if readOnly.Load() && r.Method == http.MethodPut && r.URL.Path == "/states/prod" {
				_, _ = io.Copy(io.Discard, r.Body)
				http.Error(w, "<Error><Code>AccessDenied</Code><Message>Access Denied</Message></Error>", http.StatusForbidden)
				return
			}
			httputil.NewSingleHostReverseProxy(gateway).ServeHTTP(w, r)
		}))
		defer policy.Close()
		f := harness.New(t, runtime, nil)
		f.Env = append(f.Env, "AWS_ACCESS_KEY_ID="+s3test.AccessKey, "AWS_SECRET_ACCESS_KEY="+s3test.SecretKey, "AWS_EC2_METADATA_DISABLED=true")
		f.Write(t, "backend.tf", "terraform {\n"+s3test.Backend(policy.URL, "prod")+"\n}")
		f.Write(t, "zone.tf", zoneOutput)
		f.Must(t, 0, "apply")
		f.Env = append(f.Env, "ZONE=south")
		readOnly.Store(true)
		wantReadOnly(t, f)
	})
}

//go:build e2e

package cluster

import (
	"fmt"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/internal/test/s3test"
)

func TestPlainJobFinishesAKillWithItsStateInABucket(t *testing.T) {
	t.Parallel()
	bucket := filepath.Join(t.TempDir(), "states")
	if err := os.Mkdir(bucket, 0o700); err != nil {
		t.Fatal(err)
	}
	gateway, err := url.Parse(s3test.Start(t, filepath.Dir(bucket)))
	if err != nil {
		t.Fatal(err)
	}
	endpoint, ca := serveToPods(t, httputil.NewSingleHostReverseProxy(gateway))
	g := gated{newLauncher(t, "opentofu")}
	root := filetest.Tree(t, map[string]string{"main.tf": gatedRoot, "backend.tf": fmt.Sprintf("terraform {\n%s\n}\n", s3test.Backend(endpoint, "demo")), "ca.pem": ca})
	g.kubectl(t, "create", "configmap", "demo-root", "--from-file="+root)

	job := g.applyExample(t, "apply", g.once("--own-backend"), func(job *batchv1.JobSpec) {
		job.BackoffLimit = new(int32(1))
		runner := &job.Template.Spec.Containers[0]
		runner.Env = append(runner.Env,
			corev1.EnvVar{Name: "AWS_ACCESS_KEY_ID", Value: s3test.AccessKey}, corev1.EnvVar{Name: "AWS_SECRET_ACCESS_KEY", Value: s3test.SecretKey},
			corev1.EnvVar{Name: "AWS_CA_BUNDLE", Value: "/src/ca.pem"}, corev1.EnvVar{Name: "AWS_EC2_METADATA_DISABLED", Value: "true"})
	})
	g.kill(t, job)
	wantReleased(t, g.succeeds(t, job))

	state, _ := os.ReadFile(filepath.Join(bucket, "demo"))
	_, noLock := os.Stat(filepath.Join(bucket, "demo.tflock"))
	if !strings.Contains(string(state), `"gated"`) || noLock == nil || g.look(t).Lock.ID() != "" {
		t.Errorf("the bucket's lock: %v; the Lease: %q; the state: %s", noLock, g.look(t).Lock.ID(), state)
	}
	g.captfSays(t, "history demo", "Interrupted")
}

//go:build integration

package compat

import (
	"bytes"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/captf/captf-runner/internal/test/kubetest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// TestLaunched has today's captf launch and runner continue with the objects of b827d82.
func TestLaunched(t *testing.T) {
	s, server := unpack(t, "launched.tar.gz"), kubetest.Shared(t)
	s.env = append(s.env, "PATH=/usr/bin:/bin", "CAPTF_BIN="+tools.Bin(t, "tofu"))
	s.namespace(server, "launched")
	s.create(server, "launched")
	s.wantAnswers()
	in := func(t *testing.T) person { return person{&shell{t: t, dir: s.dir, env: s.env}, server} }

	t.Run("an applied record in parts has the upload and the variables", func(t *testing.T) {
		in(t).wantNoDrift("tc/applied")
	})

	t.Run("a Job with an upload runs, and becomes the applied record", func(t *testing.T) {
		p := in(t)
		if r := p.finish(0, string(read(t, p.path("pending")))); r.Changes == nil || r.Changes.Add != 1 {
			t.Errorf("changes = %+v, want one resource added", r.Changes)
		}
		p.wantNoDrift("tc/pending")
	})

	t.Run("a pointer admits its own backend and no other", func(t *testing.T) {
		p := in(t)
		state := bytes.NewReader(read(t, p.path("own.tfstate")))
		_, err := p.bucket().PutObject(t.Context(), &s3.PutObjectInput{Bucket: new("states"), Key: new("prod"), Body: state})
		check(t, err)
		p.write("own/main.tf", strings.Replace(string(read(t, p.path("own/main.tf"))), `"prod"`, `"test"`, 1))
		if r := p.finish(result.ExitUsage, p.detach("apply tc/own -f own")); !strings.Contains(r.Error.Tail, "name another state") {
			t.Errorf("error = %+v, want that the settings name another state", r.Error)
		}
		p.wantNoDrift("tc/own")
	})
}

// TestReviewed reads the history and a log of 8c875b8, and applies a plan by the p3 hash that it gave.
func TestReviewed(t *testing.T) {
	p := person{unpack(t, "reviewed.tar.gz"), kubetest.Shared(t)}
	p.env = append(p.env, "PATH=/usr/bin:/bin", "CAPTF_BIN="+tools.Bin(t, "tofu"))
	p.namespace(p.server, "launched")
	p.create(p.server, "launched")
	p.wantAnswers()
	p.wantNoDrift("reviewed")
	r := p.finish(0, p.detach("apply reviewed -f infra/prod --var n=2 --approve "+string(read(t, p.path("hash")))))
	if r.Changes == nil || r.Changes.Add != 1 {
		t.Errorf("changes = %+v, want one resource added", r.Changes)
	}
}

// wantNoDrift checks that the applied record alone gives the root that the state was made with.
func (p person) wantNoDrift(object string) {
	p.t.Helper()
	if r := p.finish(0, p.detach("drift "+object)); r.Drift == nil || r.Drift.Detected {
		p.t.Errorf("drift = %+v, want none", r.Drift)
	}
}

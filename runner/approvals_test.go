package runner

import (
	"log/slog"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/internal/test/fakeapi"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

func TestOnlyCAPTFsWholeDestroyDeletesApprovals(t *testing.T) {
	const labels = `labels={"` + naming.LabelOwnerKind + `"="TerraformCluster","` + naming.LabelManaged + `"="true"}`
	for name, tt := range map[string]struct {
		edit    func(*Options)
		failure error
		left    int
	}{
		"it has succeeded": {edit: func(*Options) {}},
		"it has failed":    {edit: func(*Options) {}, failure: ErrSignal, left: 2},
		"an apply":         {edit: func(o *Options) { o.Op = naming.Apply }, left: 2},
		"a target":         {edit: func(o *Options) { o.Scope.Targets = []string{"a.b"} }, left: 2},
		"--approve-once":   {edit: func(o *Options) { o.ApproveOnce = true }, left: 2},
		"other labels":     {edit: func(o *Options) { o.BackendConfig[len(o.BackendConfig)-1] = `labels={team="a"}` }, left: 2},
		"another dialect":  {edit: func(o *Options) { o.Dialect = result.Native }, left: 2},
	} {
		t.Run(name, func(t *testing.T) {
			r := newPodRun(t)
			r.options.Op, r.options.Dialect, r.options.UnlockStale = naming.Destroy, result.CAPTF, false
			r.options.BackendConfig = append(r.options.BackendConfig, labels)
			tt.edit(&r.options)
			names := []string{approval.SecretName("s"), approval.PlanSecretName("s")}
			for _, name := range names {
				data := map[string][]byte{approval.DataKey: approval.Encode(approval.Ledger{Used: []string{"0123"}})}
				r.Put("secrets", fakeapi.Object{Name: name, Data: data})
			}

			var log strings.Builder
			s := r.newSetup(Host{Log: slog.New(slog.NewTextHandler(&log, nil))})
			defer s.close()
			if err := s.prepare(t.Context()); err != nil {
				t.Fatal(err)
			}
			s.wire(t.Context())
			if err := s.operation.Resumption.Open(t.Context(), false, true); err != nil {
				t.Fatal(err)
			}
			s.tidyUp(t.Context(), tt.failure)

			left := 0
			for _, name := range names {
				if _, exists := r.Objects["secrets/"+name]; exists {
					left++
				}
			}
			if left != tt.left {
				t.Errorf("%d Secrets are left, want %d\n%s", left, tt.left, &log)
			}
		})
	}
}

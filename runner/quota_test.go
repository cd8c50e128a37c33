package runner

import (
	"net/http"
	"testing"

	"github.com/captf/captf-runner/internal/state/tfstate"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/test/fakeapi"
	"github.com/captf/captf-runner/runner/internal/backend/kubernetes"
	"github.com/captf/captf-runner/runner/internal/preparing/workdir"
	"github.com/captf/captf-runner/runner/naming"
)

func TestFullQuotaCostsAnOldLogUnlessTheRunRestores(t *testing.T) {
	for what, create := range map[string]func(*kubernetes.Backend) error{
		"a chunk": func(b *kubernetes.Backend) error { return b.Relayed(true).Save(t.Context(), []byte("state")) },
		"a rescue set": func(b *kubernetes.Backend) error {
			_, err := b.Rescue(t.Context(), tfstate.File{})
			return err
		},
	} {
		for op, makesRoom := range map[naming.Op]bool{naming.Apply: true, naming.Restore: false} {
			r := newPodRun(t)
			r.options.Op = op
			log := history.LogMeta("s", history.Run{UID: "old"})
			r.Put("secrets", fakeapi.Object{ObjectMeta: log})
			hasLog := func() bool { return r.Objects["secrets/"+log.Name].Name != "" }
			r.Refusal = "exceeded quota"
			r.Before = func(request string) int {
				if request == "POST secrets" && hasLog() {
					return http.StatusForbidden
				}
				return 0
			}
			s := r.newSetup(Host{})
			t.Cleanup(s.close)
			if err := s.location.ReadFlags(workdir.At(r.options.Workdir)); err != nil {
				t.Fatal(err)
			}
			if err := s.connect(); err != nil {
				t.Fatal(err)
			}
			if err := create(s.location.Cluster); (err == nil) != makesRoom || hasLog() == makesRoom {
				t.Errorf("%s in the %s: the log is kept: %t: %v", what, op, hasLog(), err)
			}
		}
	}
}

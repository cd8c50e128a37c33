package request

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/captf/captf-runner/cmd/captf/internal/folder"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
)

func TestRecordWithoutAccess(t *testing.T) {
	for name, row := range map[string]struct {
		given  launch.Template
		access *launch.Access
		warns  bool
	}{
		"no identity":      {warns: true},
		"a ServiceAccount": {given: launch.Template{ServiceAccount: launch.DefaultServiceAccount}},
		"a Secret":         {given: launch.Template{EnvFrom: make([]corev1.EnvFromSource, 1)}},
		"a newer record":   {access: &launch.Access{ServiceAccount: launch.DefaultServiceAccount}},
	} {
		_, notes, err := inputs{Template: row.given}.withDefaults(&launch.Record{Access: row.access}, launch.Desired{Op: naming.Destroy})
		if err != nil || strings.Contains(strings.Join(notes, "\n"), "--env-from-secret or --service-account") != row.warns {
			t.Errorf("%s: notes %q, error %v", name, notes, err)
		}
	}
}

func TestKeptNameInAnotherPlace(t *testing.T) {
	for now, warns := range map[string]bool{"root.tar.gz//.": false, "root.tar.gz//repo/envs/root": true} {
		for _, last := range []*launch.Record{nil, {}} {
			warned := false
			u := upload{options: &Options{folderName: "root"}, say: func(string, ...any) { warned = true }}
			if err := u.checkName(folder.Upload{Root: now, UsesName: true}, last, true); err != nil || warned != warns {
				t.Errorf("%s after %v: warned %t, error %v", now, last, warned, err)
			}
		}
	}
}

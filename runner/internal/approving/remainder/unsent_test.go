package remainder

import (
	"reflect"
	"testing"

	"github.com/captf/captf-runner/internal/stored/approval"
)

func TestSecretThatHasLeftThePlan(t *testing.T) {
	login := func(user, token string) list { return list{object{"user": user, "token": token}} }
	old := object{"id": "a", "size": "small", "password": secret + "1", "key_wo_version": "1", "login": login("a", secret+"1")}
	rotated := with(old, "password", secret+"2")
	resized := with(old, "size", "large")
	both := with(rotated, "size", "large")
	for name, tt := range map[string]struct {
		kind          string
		wanted, saved object
		stage         approval.Stage
		want          string
	}{
		"cancelled":             {"cloud_db", rotated, rotated, approval.Stopped, "never have been sent (password)"},
		"failed, with a rest":   {"cloud_db", both, rotated, approval.Failed, "never have been sent (password)"},
		"inside a block":        {"cloud_db", with(old, "login", login("a", secret+"2")), nil, approval.Stopped, "(login)"},
		"write-only":            {"cloud_db", with(old, "key_wo_version", "2"), nil, approval.Stopped, "(key_wo_version)"},
		"still planned":         {"cloud_db", both, resized, approval.Stopped, ""},
		"no secret":             {"cloud_db", resized, resized, approval.Stopped, ""},
		"beside a secret":       {"cloud_db", with(old, "login", login("b", secret+"1")), nil, approval.Stopped, ""},
		"read back after kill":  {"cloud_db", rotated, rotated, approval.Begun, ""},
		"succeeded":             {"cloud_db", rotated, rotated, approval.Ended, ""},
		"Kubernetes reads back": {"kubernetes_secret", rotated, rotated, approval.Stopped, ""},
	} {
		at := tt.kind + ".a"
		now := changeAt(at, update, tt.saved, tt.wanted)
		if tt.saved == nil || reflect.DeepEqual(tt.saved, tt.wanted) {
			now = changeAt(at, noOp, tt.wanted, tt.wanted)
		}
		now.Change.AfterSensitive = object{"password": true, "login": list{object{"token": true}}}
		progress := approval.Progress{Resources: map[string]approval.Steps{at: {Update: tt.stage}}, Exact: true}
		wantDifference(t, name, stored(t, planOf(changeAt(at, update, old, tt.wanted))).Check(progress, planOf(now)), tt.want)
	}
}

package location

import (
	"testing"

	"github.com/captf/captf-runner/runner/internal/backend"
)

func TestDescribeNamesNoLogin(t *testing.T) {
	type values = map[string]string
	for _, row := range []struct {
		kind   string
		values values
		want   string
	}{
		{"s3", values{"bucket": "b", "key": "app/state", "access_key": "login", "endpoint": "e"}, ", bucket b, key app/state"},
		{"gcs", values{"bucket": "b", "prefix": "of-hunter2-secret"}, ", bucket b, prefix of-(sensitive)"},
		{"azurerm", values{"storage_account_name": "a", "container_name": "c", "sas_token": "login"}, ", storage_account_name a, container_name c"},
		{"consul", values{"path": "p", "access_token": "login"}, ", path p"},
		{"pg", values{"conn_str": "postgres://me:login@db", "schema_name": "s"}, ", schema_name s"},
		{"http", values{"address": "https://me:login@git.example.com/login/state/app?token=login", "key": "login"}, ", git.example.com/…/app"},
		{"http", values{"address": "https://git.example.com/with/a-slash"}, ", git.example.com/…/(sensitive)"},
		{"http", values{"address": "https://me:login@git.example.com/%"}, ""},
		{"kubernetes", values{"key": "login"}, ""},
	} {
		r := newRun(t)
		r.steps.Console.Secrets.Add("hunter2-secret", "with/a-slash")
		r.Settings, r.from.Workspace = &backend.Settings{Kind: row.kind, Values: row.values}, "prod"
		if got, want := r.Describe(), row.kind+" backend, workspace prod"+row.want; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

package backend

import "testing"

func TestSuffersFromWrites(t *testing.T) {
	for s, want := range map[*Settings]bool{
		{Kind: "gcs"}: true,
		{Kind: "s3", Values: map[string]string{"dynamodb_table": "locks"}}: true,
		{Kind: "s3", Values: map[string]string{"use_lockfile": "true"}}:    false,
		{Kind: "kubernetes"}: false,
	} {
		if got := s.SuffersFromWrites(); got != want {
			t.Errorf("%s %v: %t", s.Kind, s.Values, got)
		}
	}
}

func TestIsOnR2(t *testing.T) {
	const r2 = "https://account.eu.r2.cloudflarestorage.com"
	for _, tt := range []struct {
		kind, setting, value, variable string
		want                           bool
	}{
		{"s3", "endpoints", `{"s3": "` + r2 + `"}`, "", true},
		{"s3", "endpoint", r2, "", true},
		{"s3", "", "", "AWS_ENDPOINT_URL_S3", true},
		{"s3", "", "", "", false},
		{"s3", "endpoint", "https://minio.test", "AWS_ENDPOINT_URL", false}, // the variable is for a provider
		{"gcs", "", "", "AWS_ENDPOINT_URL", false},
	} {
		s := Settings{Kind: tt.kind, Values: map[string]string{tt.setting: tt.value}}
		if got := s.IsOnR2(func(name string) string { return map[string]string{tt.variable: r2}[name] }); got != tt.want {
			t.Errorf("%+v: %t", tt, got)
		}
	}
}

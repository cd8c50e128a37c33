package redact

import (
	"slices"
	"testing"
)

func TestKeep(t *testing.T) {
	r := New()
	r.Add("postgres", "release.postgres and more")
	r.Keep(`module.postgres["postgres.db"].helm_release.postgres[0]`)
	r.Keep("../modules/postgres/main.tf")
	r.Keep("postgres")
	for text, want := range map[string]string{
		`module.postgres["postgres.db"].helm_release.postgres[1]: Creating...`: `module.postgres["(sensitive).db"].helm_release.postgres[1]: Creating...`,
		"on ../modules/postgres/main.tf line 3":                                "on ../modules/postgres/main.tf line 3",
		"log in to helm_release.postgres with postgres.":                       "log in to helm_release.postgres with (sensitive).",
		"other.postgres":                 "other.(sensitive)",
		"helm_release.postgres and more": "helm_(sensitive)",
	} {
		if got := r.String(text); got != want {
			t.Errorf("%s\n got %s\nwant %s", text, got, want)
		}
	}
}

func TestFromSettings(t *testing.T) {
	for text, want := range map[string][]string{
		`key_provider "pbkdf2" "k" { passphrase = "a \"b\"" }`:      {`a "b"`},
		`{"credentials": {"host": {"token": "a", "project": "p"}}}`: {"a"},
		"user:\r\n  token: a\r\n  password: 'b c'\r\n  key_name: n": {"a", "b c"},
		"Server=db;Password=a;":                                     {"a"},
		"a key without a value":                                     nil,
	} {
		if got := FromSettings(text); !slices.Equal(got, want) {
			t.Errorf("FromSettings(%q) = %q, want %q", text, got, want)
		}
	}
}

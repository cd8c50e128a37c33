package redact

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
)

func TestLoginInAnAddressIsHidden(t *testing.T) {
	const token = "ghp_0123456789abcdefghij"
	for text, want := range map[string]string{
		`from "git::https://ci:s3cret@host/r?ref=typo": no`:  `from "git::https://ci:(sensitive)@host/r?ref=typo": no`,
		"https://me@corp.test:p@ss@host:8443":                "https://me@corp.test:(sensitive)@host:8443",
		"'https://" + token + "@host/a' redis://:pw@b":       "'https://(sensitive)@host/a' redis://:(sensitive)@b",
		"https://" + token + ":x-oauth-basic@host":           "https://(sensitive):x-oauth-basic@host",
		"git@host:r?ref=a&sshkey=LS0t+/Cg== fails":           "git@host:r?ref=a&sshkey=(sensitive) fails",
		"s3::b/k?aws_access_token=a&aws_access_key_secret=b": "s3::b/k?aws_access_token=(sensitive)&aws_access_key_secret=(sensitive)",

		"ssh://git@host:22/r https://org@dev.azure.com/org":   "",
		"https://host:8080/pkg@v1 https://host?to=a:b@c.test": "",
		"abfss://a-container-with-a-long-name@account":        "",
		"postgres://app:$(PASSWORD)@db https://u:${pw}@host":  "",
		`{"url":"https://host:1","mail":"a@b.test"}`:          "",
		"set sshkey=FILE": "",
	} {
		if want == "" {
			want = text
		}
		if got := New().String(text); got != want {
			t.Errorf("%s\n got %s\nwant %s", text, got, want)
		}
	}
}

func TestLoginIsHiddenInAnyText(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	pieces := []string{"://", "https", ":", "@", "/", "?", "&", "sshkey=", "a", " ", "${", `"`}
	noise := func() (text string) {
		for range random.IntN(12) {
			text += pieces[random.IntN(len(pieces))]
		}
		return text
	}
	for range 5000 {
		text := noise() + " https://ci:hunter2@host/ " + noise()
		if got := New().String(text); strings.Contains(got, "hunter2") || !strings.Contains(got, "@host/ ") {
			t.Fatalf("%q has become %q", text, got)
		}
	}
}

// The bytes per second must not fall with the size.
func BenchmarkManyAddresses(b *testing.B) {
	for _, n := range []int{1 << 10, 1 << 16} {
		text := strings.Repeat("://a:", n) + strings.Repeat("?sshkey=${", n) + strings.Repeat("sshkey=", n)
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			b.SetBytes(int64(len(text)))
			for b.Loop() {
				New().String(text)
			}
		})
	}
}

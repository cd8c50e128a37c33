//go:build integration

package launch

import (
	"context"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/test/tools"
)

// placeholders turns the words in capitals of docs/reference/stored.md into patterns.
var placeholders = strings.NewReplacer(
	"SUFFIX", `[0-9a-f]{16}-[a-z0-9]+`,
	"SERIAL", `\d+(-x[0-9a-f]{8})?`,
	"JOB", `captf-.+-a\d+-[0-9a-f]+`,
	"UID", `[0-9a-f-]{36}`,
	"ID", `x?[0-9a-f]+`,
)

// wantStoredObjectsDocumented fails if the namespace has an object that the table of docs/reference/stored.md lacks.
// It runs at the end of every test that has a site.
func (s *site) wantStoredObjectsDocumented() {
	documented := s.documentedNames()
	for _, name := range s.storedNames() {
		if !documented.MatchString(name) && !slices.Contains(s.ownSecrets, name) {
			s.Errorf("a run has left %s, which docs/reference/stored.md does not list", name)
		}
	}
}

// documentedNames matches the names in the first column of the table.
func (s *site) documentedNames() *regexp.Regexp {
	page, err := os.ReadFile(filepath.Join(tools.Root(s), "docs", "reference", "stored.md"))
	s.check(err)
	var names []string
	for _, row := range regexp.MustCompile("(?m)^\\| `([^|]+)` \\|").FindAllStringSubmatch(string(page), -1) {
		names = append(names, strings.Split(row[1], "`, `")...)
	}
	return regexp.MustCompile("^(" + placeholders.Replace(strings.Join(names, "|")) + `)(-part-\d+)?$`)
}

func (s *site) storedNames() (names []string) {
	ctx := context.WithoutCancel(s.Context()) // a test's context ends before its cleanup
	secrets, err := s.client.CoreV1().Secrets(s.object.Namespace).List(ctx, metav1.ListOptions{})
	s.check(err)
	for _, secret := range secrets.Items {
		names = append(names, secret.Name)
	}
	configMaps, err := s.client.CoreV1().ConfigMaps(s.object.Namespace).List(ctx, metav1.ListOptions{})
	s.check(err)
	for _, configMap := range configMaps.Items {
		names = append(names, configMap.Name)
	}
	leases, err := s.client.CoordinationV1().Leases(s.object.Namespace).List(ctx, metav1.ListOptions{})
	s.check(err)
	for _, lease := range leases.Items {
		names = append(names, lease.Name)
	}
	return names
}

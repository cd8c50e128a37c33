//go:build matrix && torture

package cloud

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"
)

// credentials is the part of a shared PostgreSQL and Vault that one site manages. Nothing in it has to become ready.
type credentials struct {
	liveLog
	lookout
	site *serviceSite
}

func shareServices(t *testing.T) func(*testing.T, *site) liveWorld {
	servers := startServices(t)
	return func(t *testing.T, s *site) liveWorld {
		c := &credentials{site: servers.use(t, s)}
		c.lookout = serviceLookout{c.site, c.site.name + "-2"}
		c.site.onWrite.Store(new(func(string) {
			if c.countWrite() {
				time.Sleep(writeTime)
			}
		}))
		return c
	}
}

func (c *credentials) values(t *testing.T) map[string]string {
	s := c.site
	dead := s.deadCredentials(t)
	works := func(credential string) string {
		return login(!slices.Contains(dead, credential) && !slices.Contains(dead, "the outputs"))
	}
	policy, _ := s.askVault(t, adminSecret, http.MethodGet, "sys/policies/acl/"+s.name, "")
	return map[string]string{
		"postgresql_role.app":      works("role app"),
		"postgresql_role.reports":  works("role reports"),
		"postgresql_database.shop": s.query(t, "SELECT datconnlimit FROM pg_database WHERE datname = '"+s.name+"_shop'"),
		"vault_policy.ci":          strings.ReplaceAll(policy.Policy, s.name, "NAME"),
		"vault_token.ci":           fmt.Sprintf("%d old, %d new, %s", len(s.accessors(t, s.name+"-1")), len(s.accessors(t, s.name+"-2")), works("token ci")),
		"vault_kv_secret_v2.ci":    works("stored token ci"),
	}
}

package kubernetes

import (
	"errors"
	"net/url"
	"strings"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

// The API server also answers with 403 if a quota is used up, and then no permission helps.
func TestExplain(t *testing.T) {
	s := &Store{namespace: "ns"}
	forbidden := func(why string) error {
		return apierrors.NewForbidden(schema.GroupResource{Resource: "secrets"}, "x", errors.New(why))
	}
	for want, err := range map[string]error{
		"the quota of namespace ns is used up":          forbidden("exceeded quota: q, requested: count/secrets=1"),
		"no access to Secrets of namespace ns":          forbidden("User \"u\" cannot get resource"),
		"no answer from the API server: Get \"https://": &url.Error{Op: "Get", URL: "https://host", Err: errors.New("refused")},
	} {
		if got := s.explain(err).Error(); !strings.HasPrefix(got, want) {
			t.Errorf("explain: %s; want %s", got, want)
		}
	}
}

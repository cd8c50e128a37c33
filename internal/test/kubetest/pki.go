package kubetest

import (
	"crypto/x509/pkix"
	"errors"
	"os"
	"path/filepath"

	testpki "github.com/captf/captf-runner/internal/test/pki"
)

// pki has the keys and certificates of one server, as PEM.
type pki struct {
	ca, serving, servingKey, admin, adminKey []byte
}

func newPKI() (*pki, error) {
	ca, err := testpki.New("kubetest")
	if err != nil {
		return nil, err
	}
	p := &pki{ca: ca.PEM()}
	p.serving, p.servingKey, err = ca.Issue(testpki.Serving("kube-apiserver", "kubernetes.default.svc"))
	if err != nil {
		return nil, err
	}
	p.admin, p.adminKey, err = ca.Issue(testpki.Client(pkix.Name{CommonName: "admin", Organization: []string{"system:masters"}}))
	return p, err
}

// write writes the files that the API server reads to a directory.
func (p *pki) write(dir string) error {
	var errs []error
	for name, text := range map[string][]byte{"ca.crt": p.ca, "serving.crt": p.serving, "serving.key": p.servingKey} {
		errs = append(errs, os.WriteFile(filepath.Join(dir, name), text, 0o600))
	}
	return errors.Join(errs...)
}

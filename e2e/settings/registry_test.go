//go:build matrix

package settings

import (
	"archive/zip"
	"encoding/pem"
	"fmt"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/captf/captf-runner/internal/test/tools"
)

const token = "hunter2-registry"

const privateModule = `
terraform {
  required_providers {
    probe = { source = "example.test/captf/probe" }
  }
}
output "name" { value = "private" }
`

// registry starts a module registry and a network mirror behind a login, and makes the root call
// the registry's module. It returns the host.
func (p project) registry(t *testing.T) string {
	mux := http.NewServeMux()
	platform := runtime.GOOS + "_" + runtime.GOARCH
	mux.HandleFunc("/.well-known/terraform.json", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprint(w, `{"modules.v1": "/modules/"}`)
	})
	for path, answer := range map[string]string{
		"/modules/team/net/any/versions":              `{"modules": [{"versions": [{"version": "1.0.0"}]}]}`,
		"/modules/team/net/any/1.0.0/download":        `{"location": "/module.zip"}`,
		"/mirror/example.test/captf/probe/index.json": `{"versions": {"0.1.0": {}}}`,
		"/mirror/example.test/captf/probe/0.1.0.json": `{"archives": {"` + platform + `": {"url": "/provider.zip"}}}`,
	} {
		mux.HandleFunc(path, func(w http.ResponseWriter, r *http.Request) {
			if r.Header.Get("Authorization") != "Bearer "+token {
				http.Error(w, "log in", http.StatusUnauthorized)
				return
			}
			w.Header().Set("Content-Type", "application/json")
			w.Header().Set("X-Terraform-Get", "/module.zip")
			fmt.Fprint(w, answer)
		})
	}
	for path, files := range map[string]fs.FS{
		"/module.zip":   fstest.MapFS{"main.tf": {Data: []byte(privateModule), Mode: 0o644}},
		"/provider.zip": os.DirFS(filepath.Join(tools.Mirror(t), "example.test/captf/probe/0.1.0", platform)),
	} {
		mux.HandleFunc(path, func(w http.ResponseWriter, _ *http.Request) {
			archive := zip.NewWriter(w)
			defer archive.Close()
			_ = archive.AddFS(files) // init reports a broken archive
		})
	}
	server := httptest.NewTLSServer(mux)
	t.Cleanup(server.Close)
	host := strings.TrimPrefix(server.URL, "https://")
	p.Write(t, "../ca.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})))
	p.Write(t, "main.tf", fmt.Sprintf("module \"m\" { source = \"%s/team/net/any\" }\noutput \"name\" { value = module.m.name }\n", host))
	p.Env, p.Mirror = append(p.Env, "SSL_CERT_FILE="+p.Dir+"/ca.pem"), tools.Mirror(t)
	return host
}

func TestPrivateModuleWithToken(t *testing.T) {
	on(t, all, "", func(t *testing.T, p project) {
		name := "TF_TOKEN_" + strings.ReplaceAll(p.registry(t), ".", "_")
		p.Env = append(p.Env, name+"="+token)
		has(t, p.Must(t, 1, "apply").String(), "--pass-env "+name, "401")
		p.Must(t, 0, "apply", "--pass-env", "TF_TOKEN_*")
		has(t, p.state(t).output("name"), "private")
	})
}

func TestPrivateModuleWithCLIConfig(t *testing.T) {
	const login = "credentials \"HOST\" {\n  token = \"" + token + "\"\n}\n"
	for name, c := range map[string]struct {
		config    string
		ownMirror bool
	}{
		"HCL":                 {login + "# no provider_installation", true},
		"as saved on Windows": {"\ufeff" + strings.ReplaceAll(login, "\n", "\r\n"), true},
		"as login writes it":  {`{"credentials": {"HOST": {"token": "` + token + `"}}}`, true},
		"network mirror":      {login + "provider_installation {\n  network_mirror {\n    url = \"https://HOST/mirror/\"\n  }\n}\n", false},
	} {
		t.Run(name, func(t *testing.T) {
			on(t, newest, "", func(t *testing.T, p project) {
				p.Write(t, "../my.tfrc", strings.ReplaceAll(c.config, "HOST", p.registry(t)))
				o := p.Must(t, 0, "apply", "--cli-config", "my.tfrc")
				has(t, p.state(t).output("name"), "private")
				if o.Result.Image.ProvidersMirror != c.ownMirror {
					t.Errorf("providersMirror is not %t\n%s", c.ownMirror, o)
				}
				if _, err := os.Stat(p.Dir + "/work/cli.tfrc"); !os.IsNotExist(err) {
					t.Errorf("the copy of the token is left: %v", err)
				}
			})
		})
	}
}

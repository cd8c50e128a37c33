//go:build integration

package checkout

import (
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/captf/captf-runner/internal/options/gitsource"
	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/internal/test/gittest"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/result"
)

const withToken = gitsource.EnvToken + "=" + gittest.Token + "\n"

func TestRefs(t *testing.T) {
	repos := gittest.New(t)
	old := repos.Commit("a", map[string]string{"f": "old"})
	repos.Git("a", "tag", "--annotate", "--message=one", "v1")
	repos.Git("a", "branch", "fix/it")
	tip := repos.Commit("a", map[string]string{"f": "new", "dir/errored.tfstate": "{}"})
	url, trust := gittest.HTTPS(t, repos.Handler())
	for _, ref := range []string{"v1", "fix/it", old, old[:8]} {
		gets(t, prepared(t, url+"/a?ref="+ref, trust, withToken), old, "f", "old")
	}
	c := prepared(t, url+"/a", trust, withToken, "GIT_DIR="+t.TempDir())
	gets(t, c, tip, "f", "new")
	if shallow, _ := os.ReadFile(filepath.Join(c.Dir.Tree(), ".git/shallow")); string(shallow) != tip+"\n" {
		t.Errorf("the history ends at %q, want only the tip", shallow)
	}
	if filetest.Exists(filepath.Join(c.Dir.Tree(), "dir/errored.tfstate")) {
		t.Error("the next run would push a state from the repository")
	}
	for _, ref := range []string{"typo", "abcdef12"} {
		fails(t, prepared(t, url+"/a?ref="+ref, trust, withToken), result.ReasonUsage, "no such branch, tag or commit")
	}
	fails(t, prepared(t, url+"/a?ref="+strings.Repeat("1", 40), trust, withToken), result.ReasonUsage, "the commit is not on the server")
	fails(t, prepared(t, url+"/typo", trust, withToken), result.ReasonUsage, "no such repository")
	fails(t, prepared(t, url+"/a", trust), result.ReasonCredentials, gitsource.EnvToken)
	fails(t, prepared(t, url+"/a", trust, gitsource.EnvToken+"=expired"), result.ReasonCredentials, "refused the login")
	fails(t, prepared(t, url+"/a", withToken), result.ReasonConfig, "certificate")
}

func TestSubmodules(t *testing.T) {
	repos := gittest.New(t)
	inner := repos.Commit("c", map[string]string{"f": "pinned"})
	repos.Commit("c", map[string]string{"f": "later"})
	tip := repos.Submodule("a", "../b", repos.Submodule("b", "../c", inner))
	url, trust := gittest.HTTPS(t, repos.Handler())
	gets(t, prepared(t, url+"/a", trust, withToken), tip, "sub/sub/f", "pinned")
	repos.Submodule("a", "../typo", inner)
	fails(t, prepared(t, url+"/a", trust, withToken), result.ReasonConfig, "a submodule")
}

func TestTokenStaysWithItsHost(t *testing.T) {
	repos := gittest.New(t)
	commit, serve := repos.Commit("b", nil), repos.Handler()
	var asked atomic.Int32
	other, _ := gittest.HTTPS(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if asked.Add(1); r.Header.Get("Authorization") != "" {
			t.Errorf("another server got a login for %s", r.URL)
		}
		if strings.HasPrefix(r.URL.Path, "/public/") {
			r.SetBasicAuth("", gittest.Token)
			r.URL.Path = "/b" + strings.TrimPrefix(r.URL.Path, "/public")
		}
		serve.ServeHTTP(w, r)
	}))
	url, trust := gittest.HTTPS(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		rest, moved := strings.CutPrefix(r.URL.RequestURI(), "/moved")
		if moved && r.Header.Get("Authorization") != "" {
			http.Redirect(w, r, other+"/public"+rest, http.StatusFound)
			return
		}
		serve.ServeHTTP(w, r)
	}))
	repos.Submodule("a", other+"/b", commit)
	fails(t, prepared(t, url+"/a", trust, withToken), result.ReasonCredentials, "only to the root's host")
	if asked.Load() == 0 {
		t.Error("the submodule was not asked for")
	}
	fails(t, prepared(t, url+"/moved", trust, withToken), result.ReasonUsage, "redirects")
}

func TestOutage(t *testing.T) {
	repos := gittest.New(t)
	tip, serve := repos.Commit("a", map[string]string{"f": "x"}), repos.Handler()
	var asked atomic.Int32
	url, trust := gittest.HTTPS(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch asked.Add(1) {
		case 1:
			w.WriteHeader(http.StatusServiceUnavailable)
		case 2:
			panic(http.ErrAbortHandler)
		default:
			serve.ServeHTTP(w, r)
		}
	}))
	fails(t, prepared(t, url+"/a", trust, withToken), result.ReasonRegistry, "503")
	c := prepared(t, url+"/a", trust, withToken)
	c.Retries = 1
	gets(t, c, tip, "f", "x")
}

func TestServerThatHangs(t *testing.T) {
	asked := make(chan struct{}, 2)
	url, trust := gittest.HTTPS(t, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		asked <- struct{}{}
		<-r.Context().Done() // the test ends only if git does
	}))
	stopped := prepared(t, url+"/a", trust)
	go func() { <-asked; stopped.Steps.Stop.Request(errors.New("a signal")) }()
	fails(t, stopped, "", "interrupted: a signal")

	late := prepared(t, url+"/a", trust)
	late.Limit = 200 * time.Millisecond
	fails(t, late, result.ReasonRegistry, "not fetched within")
}

func TestIncompleteLogin(t *testing.T) {
	for says, login := range map[string]Login{
		gitsource.EnvSSHKey: {knownHosts: "h"}, gitsource.EnvKnownHosts: {key: "k"}, gitsource.EnvToken: {key: "k", knownHosts: "h", username: "u"},
	} {
		if err := login.check(gitsource.Source{SSH: true}); failure.ReasonOf(err) != result.ReasonUsage || !strings.Contains(err.Error(), says) {
			t.Errorf("%+v: %v, want %s", login, err, says)
		}
	}
}

// This module pins the programs with which quick.sh downloads, and tests that script against a mirror on loopback.
package download

import (
	"archive/tar"
	"bufio"
	"bytes"
	"compress/gzip"
	"context"
	"crypto/sha256"
	"crypto/sha512"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/ProtonMail/gopenpgp/v2/crypto"
)

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

// machine has a copy of the scripts, an empty cache, and neither a runtime nor micromamba.
type machine struct {
	dir    string
	env    []string
	mirror *httptest.Server
}

// programs are all that the scripts may use. A Mac has each of them.
const programs = "awk bash cat chmod cut dirname env find git go ln mkdir mktemp mv readlink rm sed sleep sort touch xargs"

func newMachine(t *testing.T) *machine {
	m := &machine{dir: t.TempDir()}
	t.Cleanup(func() { check(exec.Command("chmod", "-R", "u+w", m.dir).Run()) }) // setup-envtest leaves a read-only folder
	check(os.CopyFS(m.path("scripts/tools"), os.DirFS("..")))
	// The real builds take many minutes.
	m.write("scripts/tools/tofu/build.sh", `printf '#!/bin/sh\n# compiled' >"$1/tofu"; chmod +x "$1/tofu"`)
	m.write("scripts/tools/k8s/build.sh", `echo compiled >"$1/etcd"`)
	check(os.Mkdir(m.path("bin"), 0o700))
	for name := range strings.FieldsSeq(programs) {
		check(os.Symlink(must(exec.LookPath(name)), m.path("bin/"+name)))
	}
	m.mirror = httptest.NewServer(http.FileServer(http.Dir(m.path("mirror"))))
	t.Cleanup(m.mirror.Close)
	m.env = append(os.Environ(), "PATH="+m.path("bin"), "TMPDIR="+t.TempDir(), "CAPTF_TOOLS_CACHE="+m.path("cache"), "KUBEBUILDER_ASSETS=", "FROM_SOURCE=",
		"TOFUDL_API_URL="+m.mirror.URL+"/api.json", "TOFUDL_DOWNLOAD_MIRROR_URL_TEMPLATE="+m.mirror.URL+"/{{ .Artifact }}",
		"TOFUDL_GPG_KEY_FILE="+m.path("key"), "ENVTEST_INDEX="+m.mirror.URL+"/index.yaml")
	m.publish(m.mirror.URL, archive(map[string]string{"tofu": "downloaded"}), archive(map[string]string{"etcd": "downloaded"}))
	return m
}

func (m *machine) path(name string) string { return filepath.Join(m.dir, name) }

func (m *machine) write(name, text string) {
	check(os.MkdirAll(filepath.Dir(m.path(name)), 0o755))
	check(os.WriteFile(m.path(name), []byte(text), 0o755))
}

func archive(files map[string]string) []byte {
	var packed bytes.Buffer
	zipped := gzip.NewWriter(&packed)
	w := tar.NewWriter(zipped)
	for name, text := range files {
		check(w.WriteHeader(&tar.Header{Name: name, Mode: 0o755, Size: int64(len(text))}))
		must(w.Write([]byte(text)))
	}
	check(w.Close())
	check(zipped.Close())
	return packed.Bytes()
}

// publish fills the mirror, in the forms that the two projects release in.
func (m *machine) publish(url string, tofu, envtest []byte) {
	version := regexp.MustCompile(`opentofu/opentofu v(\S+)`).FindSubmatch(must(os.ReadFile("../tofu/go.mod")))[1]
	name := fmt.Sprintf("tofu_%s_%s_%s.tar.gz", version, runtime.GOOS, runtime.GOARCH)
	sumsName, sums := fmt.Sprintf("tofu_%s_SHA256SUMS", version), fmt.Sprintf("%x  %s\n", sha256.Sum256(tofu), name)
	key := must(crypto.GenerateKey("mirror", "mirror@example.test", "x25519", 0))
	signature := must(must(crypto.NewKeyRing(key)).SignDetached(crypto.NewPlainMessage([]byte(sums))))
	m.write("key", must(key.GetArmoredPublicKey()))
	m.write("mirror/"+name, string(tofu))
	m.write("mirror/"+sumsName, sums)
	m.write("mirror/"+sumsName+".gpgsig", string(signature.GetBinary()))
	m.write("mirror/api.json", fmt.Sprintf(`{"versions": [{"id": %q, "files": [%q, %q, %q]}]}`, version, name, sumsName, sumsName+".gpgsig"))

	name = fmt.Sprintf("envtest-v1.34.1-%s-%s.tar.gz", runtime.GOOS, runtime.GOARCH)
	m.write("mirror/"+name, string(envtest))
	m.write("mirror/index.yaml", fmt.Sprintf(`{"releases": {"v1.34.1": {%q: {"hash": "%x", "selfLink": %q}}}}`, name, sha512.Sum512(envtest), url+"/"+name))
}

// wantTool gets a tool. It must be from this origin, and the script's messages must match says.
func (m *machine) wantTool(t *testing.T, tool, origin, says string) {
	t.Helper()
	var log strings.Builder
	cmd := exec.Command(m.path("scripts/tools/quick.sh"), tool)
	cmd.Env, cmd.Stderr = m.env, &log
	out, err := cmd.Output()
	path := strings.TrimSpace(string(out))
	if tool == "k8s" {
		path = filepath.Join(path, "etcd")
	}
	got, _ := os.ReadFile(path)
	if err != nil || !strings.Contains(string(got), origin) || !regexp.MustCompile(says).MatchString(log.String()) {
		t.Errorf("%s is %q, want it %s and the message %q: %v\n%s", tool, got, origin, says, err, &log)
	}
}

func (m *machine) wantTools(t *testing.T, origin, says string) {
	t.Helper()
	m.wantTool(t, "tofu", origin, says)
	m.wantTool(t, "k8s", origin, says)
}

func TestOwnToolsComeFirst(t *testing.T) {
	m := newMachine(t)
	for _, name := range []string{"terraform", "etcd", "kube-apiserver", "micromamba"} {
		m.write("bin/"+name, "#!/bin/sh\n# preinstalled")
	}
	m.env = append(m.env, "KUBEBUILDER_ASSETS="+m.path("bin"))
	m.wantTools(t, "preinstalled", "^tools: using .*\n$")
}

func TestOwnToolsThatDoNotWorkArePassedOver(t *testing.T) {
	m := newMachine(t)
	m.write("bin/tofu", "#!/bin/sh\necho no version is selected >&2; exit 1") // as a version manager's shim
	m.env = append(m.env, "KUBEBUILDER_ASSETS="+m.path("bin"))
	m.wantTools(t, "downloaded", "^tools: .* is not used, because .*(no version is selected|lacks etcd).*\ntools: getting")
}

func TestShimThatNeedsTheUsersHome(t *testing.T) {
	for manager, origin := range map[string]string{"mise": "managed", "asdf": "managed", "another": "downloaded"} {
		t.Run(manager, func(t *testing.T) {
			m := newMachine(t)
			m.write("versions/tofu", "#!/bin/sh\n# managed")
			m.write("shims/tofu", fmt.Sprintf("#!/bin/sh\n[ \"$HOME\" = %q ]", os.Getenv("HOME")))
			m.write("bin/"+manager, fmt.Sprintf("#!/bin/sh\n[ $1 = which ] && echo %q/$2", m.path("versions")))
			m.env = append(m.env, "PATH="+m.path("shims")+":"+m.path("bin"))
			m.wantTool(t, "tofu", origin, "")
		})
	}
}

func TestDownloadFollowsMicromambaAndIsKept(t *testing.T) {
	m := newMachine(t)
	// The mirror is no proxy, so micromamba reaches nothing.
	m.write("bin/micromamba", fmt.Sprintf("#!/bin/sh\nexec /usr/bin/env -i HOME=%q https_proxy=%q %q \"$@\" --no-rc",
		m.dir, m.mirror.URL, must(exec.LookPath("micromamba"))))
	m.wantTools(t, "downloaded", "\ntools: micromamba has failed: cannot install .*repodata.*\ntools: getting")
	check(os.Remove(m.path("bin/micromamba")))
	m.mirror.Close()
	m.wantTools(t, "downloaded", "")
}

func TestWrongChecksumIsRefused(t *testing.T) {
	m := newMachine(t)
	for _, path := range must(filepath.Glob(m.path("mirror/*.tar.gz"))) {
		check(os.WriteFile(path, archive(map[string]string{"tofu": "changed", "etcd": "changed"}), 0o600))
	}
	for range 2 { // nothing of it is kept either
		m.wantTools(t, "compiled", "a download has failed: .*checksum")
		check(os.RemoveAll(m.path("cache/tofu")))
		check(os.RemoveAll(m.path("cache/k8s")))
	}
}

func TestWrongSignatureIsRefused(t *testing.T) {
	m := newMachine(t)
	m.write("key", must(must(crypto.GenerateKey("other", "other@example.test", "x25519", 0)).GetArmoredPublicKey()))
	m.wantTool(t, "tofu", "compiled", "a download has failed: .*[Ss]ignature")
}

func TestMissingKeyFileIsNamed(t *testing.T) {
	m := newMachine(t)
	check(os.Remove(m.path("key")))
	m.wantTool(t, "tofu", "compiled", "a download has failed: .*"+regexp.QuoteMeta(m.path("key")))
}

func TestSourceNeedsNoMirror(t *testing.T) {
	m := newMachine(t)
	m.mirror.Close()
	m.wantTools(t, "compiled", "a download has failed: .*connection refused.*\ntools: about to compile")
	m.wantTools(t, "compiled", "^$") // and does not wait for the mirror again
}

func TestLockOfAKilledScriptIsTakenOver(t *testing.T) {
	m := newMachine(t)
	killed := exec.Command("bash", "-c", `. "$0"; lock "$cache/download"; kill -KILL $$`, m.path("scripts/tools/cache.sh"))
	killed.Env = m.env
	_ = killed.Run()
	must(os.Lstat(m.path("cache/download/.holder")))
	m.wantTools(t, "downloaded", "")
}

func TestWaitForAnotherCheckoutIsAnnounced(t *testing.T) {
	m := newMachine(t)
	lock := m.path("cache/download/.holder")
	check(os.MkdirAll(filepath.Dir(lock), 0o755))
	check(os.Symlink(fmt.Sprint(os.Getpid()), lock))
	held, release := context.WithTimeout(t.Context(), time.Minute) // a silent script must not wait for ever
	defer release()
	context.AfterFunc(held, func() { _ = os.Remove(lock) })

	cmd := exec.Command(m.path("scripts/tools/quick.sh"), "k8s")
	cmd.Env = m.env
	messages := bufio.NewScanner(must(cmd.StderrPipe()))
	check(cmd.Start())
	announced := false
	for messages.Scan() {
		if strings.Contains(messages.Text(), fmt.Sprint("waiting for process ", os.Getpid())) {
			announced = true
			release()
		}
	}
	if err := cmd.Wait(); err != nil || !announced {
		t.Errorf("the wait was announced: %t, and the script ended with: %v", announced, err)
	}
}

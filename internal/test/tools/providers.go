package tools

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/text/shell"
)

// Mirror returns the absolute path of the provider mirror, for the filesystem_mirror block of a CLI
// configuration. It contains example.test/captf/probe, unpacked.
func Mirror(tb testing.TB) string {
	tb.Helper()
	return lightMirror(tb, "mirror")
}

// ReleasedMirror is like [Mirror], but its package has the provider's real binary, and not a script that starts it.
// Pods and benchmarks need that.
func ReleasedMirror(tb testing.TB) string {
	tb.Helper()
	return Released(tb, "mirror")
}

// Providers returns the absolute path of a mirror of the real providers that "make matrix" has
// installed: random, tls, local, time, external, archive and kubernetes.
func Providers(tb testing.TB) string {
	tb.Helper()
	return lightMirror(tb, "providers")
}

// AWS is [Providers] for the aws and random providers. The aws provider's log has truncated bodies, as it has from
// version 6.70; see package awscut.
func AWS(tb testing.TB) string {
	tb.Helper()
	released, filter := Released(tb, "aws"), Build(tb, "./internal/test/awscut/filter")
	return once(tb, released, func() (string, error) {
		return writeStarters(released, func(program string) string {
			if !strings.HasPrefix(filepath.Base(program), "terraform-provider-aws_") {
				return plainStarter(program)
			}
			// Unlike a pipeline, this leaves the provider with the process ID that the runtime knows.
			return "#!/bin/bash\nexec " + shell.Quote(program) + " 2> >(exec " + shell.Quote(filter) + " >/dev/null)\n"
		})
	})
}

// Clouds is [Providers] for the google, azurerm and helm providers.
func Clouds(tb testing.TB) string {
	tb.Helper()
	return lightMirror(tb, "clouds")
}

// OpenStack is [Providers] for the openstack provider.
func OpenStack(tb testing.TB) string {
	tb.Helper()
	return lightMirror(tb, "openstack")
}

// OCI is [Providers] for the oci provider, which only "make full" installs.
func OCI(tb testing.TB) string {
	tb.Helper()
	return lightMirror(tb, "oci")
}

// Services is [Providers] for the postgresql, vault and random providers, which only "make full" and "make torture" install.
func Services(tb testing.TB) string {
	tb.Helper()
	return lightMirror(tb, "services")
}

// Released returns the mirror "aws", "clouds" or "providers" with the packages as they are released, for pods and
// benchmarks.
func Released(tb testing.TB, name string) string {
	tb.Helper()
	mirror, err := filepath.EvalSymlinks(built(tb, name))
	if err != nil {
		tb.Fatal(err)
	}
	return mirror
}

// lightMirror returns a mirror in which each package is a small script that starts the released provider. That speeds
// tests up: every Terraform command hashes its provider packages, and with real binaries that takes about as long as
// the command's work.
func lightMirror(tb testing.TB, name string) string {
	tb.Helper()
	released := Released(tb, name)
	return once(tb, released, func() (string, error) { return writeStarters(released, plainStarter) })
}

func plainStarter(program string) string { return "#!/bin/sh\nexec " + shell.Quote(program) + "\n" }

// writeStarters writes a mirror with a script in place of each program of a released one.
func writeStarters(released string, script func(program string) string) (mirror string, err error) {
	mirror, err = TempDir("mirror")
	if err != nil {
		return "", err
	}
	programs, err := fs.Glob(os.DirFS(released), "*/*/*/*/*/terraform-provider-*") // host, namespace, type, version, platform
	if err != nil {
		return "", err
	}
	for _, program := range programs {
		starter := filepath.Join(mirror, program)
		if err := os.MkdirAll(filepath.Dir(starter), 0o755); err != nil {
			return "", err
		}
		if err := writeScript(starter, script(filepath.Join(released, program))); err != nil {
			return "", err
		}
	}
	return mirror, nil
}

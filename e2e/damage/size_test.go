//go:build matrix

package damage

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

func TestChunksWithRuntimeThatHasNone(t *testing.T) {
	t.Parallel()
	for _, runtime := range []string{tofu, terraform15} {
		t.Run(runtime, func(t *testing.T) {
			s := applied(t, runtime, large)
			chunked := s.digests(t, listed)
			wantPerson(t, s.Run(t, "apply"), result.ReasonStateTooLarge, s.name(0), "use Terraform 1.6")
			wantPerson(t, s.Run(t, "restore", s.restoring(t)...), result.ReasonStateTooLarge, "the backup has")
			s.wantUnchanged(t, chunked)

			s.original = stateWith(t, ballast(small))
			s.Must(t, 0, "restore", s.restoring(t)...)
			s.wantOriginal(t)
			s.wantKept(t, chunked)
		})
	}
}

func TestLauncherRefusesRestoreThatCannotFit(t *testing.T) {
	t.Parallel()
	c := newController(applied(t, tofu, large))
	restore := launch.Desired{Op: naming.Restore, Restore: launch.Restore{Set: c.backUp(t).Name}}
	c.remove(t, 1)
	if d := c.settle(t, restore).Decision; d.Reason != launch.ReasonChunkedState {
		t.Errorf("the launcher decides %+v", d)
	}
}

// A Job that refused the state has left nothing unsaved: once the cause is gone, the next may start.
func TestRefusalDoesNotBlockLaterJobs(t *testing.T) {
	t.Parallel()
	c := newController(applied(t, terraform15, large))
	c.launch(t, launch.Desired{Op: naming.Apply}, result.ExitPerson)
	c.wantAllowed(t)
}

func TestNearlyFull(t *testing.T) {
	t.Parallel()
	const warning = "% of a Secret"
	for _, tt := range []struct {
		runtime string
		size    int
		warns   int
	}{{tofu, 600_000, 0}, {tofu, 860_000, 1}, {terraform15, 860_000, 1}, {terraform, 860_000, 0}} {
		s := newSite(t, tt.runtime)
		s.Write(t, "ballast", ballast(tt.size))
		o := s.Must(t, 0, "apply")
		if got := strings.Count(o.Stdout+o.Stderr, warning); got != tt.warns {
			t.Errorf("%s, %d bytes: %d warnings, want %d", tt.runtime, tt.size, got, tt.warns)
		}
		if tt.warns > 0 {
			s.doctor(t, 0, warning)
		}
	}
}

// A state of base64 fits into its Secret only if its compressor tries hard enough, which that of OpenTofu 1.13 does not.
func TestStateOfMuchBase64(t *testing.T) {
	t.Parallel()
	for _, r := range tools.Releases(t) {
		if !r.Since("tofu", "1.11") {
			continue
		}
		t.Run(r.String(), func(t *testing.T) {
			t.Parallel()
			s := applied(t, r.String(), 900_000)
			s.Must(t, 0, "restore", s.restoring(t)...)
			s.wantOriginal(t)

			made := filepath.Join(t.TempDir(), "made")
			s.Write(t, "more.tf", fmt.Sprintf("resource \"terraform_data\" \"b\" {\n provisioner \"local-exec\" { command = \"touch %s\" }\n}", made))
			isLoose := r.Since("tofu", "1.13")
			if isLoose {
				before := s.digests(t, listed)
				wantPerson(t, s.Run(t, "apply"), result.ReasonStateTooLarge, s.name(0), "use OpenTofu 1.12")
				s.wantUnchanged(t, before)
			} else if o := s.Must(t, 0, "apply"); !strings.Contains(o.Stdout+o.Stderr, "OpenTofu 1.13 and later cannot save it") {
				t.Errorf("no warning in:\n%s%s", o.Stdout, o.Stderr)
			}
			if _, err := os.Stat(made); (err != nil) != isLoose {
				t.Errorf("the provisioner's file: %v", err)
			}
		})
	}
}

func TestMemoryWithTwelveChunks(t *testing.T) {
	t.Parallel()
	s := applied(t, terraform, 12_000_000)
	l := s.startUntil(t, 1, func(r *http.Request) bool { return r.UserAgent() != "captf-runner" }, "refresh")
	defer l.KillPod(t)
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", l.Cmd.Process.Pid))
	if err != nil {
		t.Fatal(err)
	}
	var kib int
	_, peak, _ := strings.Cut(string(status), "VmHWM:")
	if _, err := fmt.Sscan(peak, &kib); err != nil || kib > 30<<10 {
		t.Errorf("the runner needed %d KiB (%v), want at most 30 MiB", kib, err)
	}
	t.Logf("%d KiB", kib)
}

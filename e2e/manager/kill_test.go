//go:build integration

package manager

import (
	"strings"
	"syscall"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/statetest"
	"github.com/captf/captf-runner/internal/test/tools"
)

// killAt kills the next apply once the provider is at a point, such as after-create-b, and the run has recorded that.
func (s *story) killAt(point string) {
	s.t.Helper()
	reached, open := s.Hold(s.t, point)
	defer open()
	at := "probe_file." + point[strings.LastIndex(point, "-")+1:]
	s.interrupt(syscall.SIGKILL, func(l *harness.Live) {
		reached(l)
		l.Await(s.t, "the run has recorded how far it is", func() bool { return s.isUpdating(at) || harness.RestsAt(s.kube.Journal(s.t), at) })
	})
}

// twoFiles declares a, and then b with the same content.
func twoFiles(content string) string {
	return header + "\n" + file("a", content) + "\n" + file("b", "probe_file.a.content")
}

func TestKillDuringAFirstCreate(t *testing.T) {
	each(t, setups, func(s *story) {
		s.edit(twoFiles(`"one"`))
		s.killAt("before-create-b")
		s.review("probe_file.b (create)")
		s.waitsFor(answer, "probe_file.b", "may have left an object")
		s.reply("--dismiss", "probe_file.b")
		if s.rest() == approvalOfPlan { // the kill came before a was saved, so the plan has created what the apply then imported
			s.approve("probe_file.b (create)")
		}
		s.finish("create a", "create b")
	})
}

// The provider gives no receipts, so only a person knows if the file is ours.
func TestKillDuringAnApprovedCreate(t *testing.T) {
	each(t, setups, func(s *story) {
		s.edit(header, file("old", `"one"`))
		s.finish("create old")
		s.edit(twoFiles(`"one"`))
		s.approve("probe_file.old (delete)")
		s.killAt("before-create-b")
		s.waitsFor(answer, "probe_file.b", "may have left an object")
		s.reply("--dismiss", "probe_file.b")
		s.finish("create a", "create b", "delete old")
	})
}

func TestKillDuringAnUpdate(t *testing.T) {
	each(t, setups, func(s *story) {
		s.edit(twoFiles(`"one"`))
		s.finish("create a", "create b")
		s.edit(twoFiles(`"two"`))
		s.review("probe_file.a (update)", "probe_file.b (update)")
		s.killAt("after-update-a")
		s.finish("update a", "update b")
	})
}

func TestApprovalThatHasEnded(t *testing.T) {
	for name, tt := range map[string]struct {
		point string
		left  []string
	}{
		"changes are left": {"after-update-a", []string{"probe_file.b (update)"}},
		"nothing is left":  {"after-update-b", nil},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newStory(t, tools.AnyRuntime(t), setup{manual: true})
			s.edit(twoFiles(`"one"`))
			s.finish("create a", "create b")
			s.edit(twoFiles(`"two"`))
			s.review()
			s.killAt(tt.point)
			s.Chunks(t, statetest.Gzip(s.kube.State(t)))
			s.Must(t, 0, "restore", append(s.flags(job{op: "restore"}), "--restore-chunks=1", "--restore-resources=2")...)
			if tt.left != nil {
				s.review(tt.left...)
			}
			s.finish("update a", "update b")
		})
	}
}

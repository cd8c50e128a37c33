//go:build privileged

package wrap

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/proc"
	"github.com/captf/captf-runner/internal/test/mototest"
	"github.com/captf/captf-runner/internal/test/tools"
)

const awsParameters = `
variable "content" {}
provider "aws" {
  skip_requesting_account_id = true
}
resource "aws_ssm_parameter" "setting" {
  count = 5
  name  = "/app/${count.index}"
  type  = "String"
  value = var.content
}
output "name" { value = aws_ssm_parameter.setting[0].name }
`

// BenchmarkWrap compares a whole pod under wrap with the same pod without it. Each pod initialises a new checkout, and
// updates every resource. The goal is 1.1 times the bare time, plus 0.3 s for each plan or apply. SMOKE_RUNTIME names
// another runtime than the pinned OpenTofu.
func BenchmarkWrap(b *testing.B) {
	const apply = "$TF apply -auto-approve -var content=$TF_VAR_stamp"
	for _, c := range []struct {
		name, script string
		commands     float64
		repo         map[string]string
		mirror       func(testing.TB) string
	}{
		{"terragrunt", "echo content = $TF_VAR_stamp >common.tfvars; terragrunt run --all apply", 3, terragruntRepo(probeUnit), tools.ReleasedMirror},
		{"s3", opening("s3") + apply, 1, scriptRepo("s3", twoFiles), tools.ReleasedMirror},
		{"kubernetes", opening("kubernetes") + apply, 1, scriptRepo("kubernetes", twoFiles), tools.ReleasedMirror},
		{"saved-plan", opening("s3") + "echo content = $TF_VAR_stamp >prod.tfvars" + planAndApply, 2, scriptRepo("s3", twoFiles), tools.ReleasedMirror},
		{"aws", opening("s3") + apply, 1, scriptRepo("s3", awsParameters), func(tb testing.TB) string { return tools.Released(tb, "aws") }},
	} {
		b.Run(c.name, func(b *testing.B) {
			s := newSite(b, tools.AnyRuntime(b), c.repo)
			s.useMirror(c.mirror(b))
			if c.name == "aws" {
				s.env = slices.Concat(mototest.Start(b).Env(), s.env) // the state stays with the site's gateway
			}
			start := func(isBare bool, flags ...string) *pod {
				s.isBare, s.flags = isBare, flags
				return s.start("export TF_VAR_stamp=$(date +%N | sed s/^/1/)\n" + c.script)
			}
			start(true).ends(0)
			var bare, wrapped, withoutDiff float64
			for b.Loop() {
				bare += start(true).seconds()
				wrapped += start(false).seconds()
				withoutDiff += start(false, "--keep-diff=false").seconds()
			}
			b.ReportMetric(bare/float64(b.N), "bare-s")
			b.ReportMetric(wrapped/bare, "default/bare")
			b.ReportMetric(wrapped/(1.1*bare+0.3*c.commands*float64(b.N)), "default/goal")
			b.ReportMetric(withoutDiff/bare, "no-diff/bare")
			barePeak := start(true).peakMiB() // in pods of their own, because looking takes time
			b.ReportMetric(barePeak, "bare-MiB")
			b.ReportMetric(start(false).peakMiB()/barePeak, "peak/bare")
		})
	}
}

func (p *pod) seconds() float64 {
	began := time.Now()
	<-p.ended
	defer func() { p.ends(0).isProtected() }()
	return time.Since(began).Seconds()
}

// peakMiB waits for the pod's end, and returns the most memory that its processes were seen to have together.
func (p *pod) peakMiB() (peak float64) {
	p.await("the end", func() bool {
		peak = max(peak, proportionalKiB(p.cmd.Process.Pid)/1024)
		return p.hasEnded()
	})
	p.ends(0)
	return peak
}

// proportionalKiB returns the memory of a process and its descendants, in which a shared page counts once.
func proportionalKiB(pid int) (sum float64) {
	_, size, _ := strings.Cut(proc.Read(pid, "smaps_rollup"), "\nPss:")
	_, _ = fmt.Sscan(size, &sum) // the process may have ended
	for _, child := range harness.ChildrenOf(pid) {
		sum += proportionalKiB(child.PID)
	}
	return sum
}

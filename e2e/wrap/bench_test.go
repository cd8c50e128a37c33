//go:build privileged

package wrap

import (
	"slices"
	"testing"
	"time"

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

// BenchmarkWrap reports the time of a whole pod under wrap, divided by that of the same pod without it. Each pod
// initialises a new checkout, and updates every resource.
func BenchmarkWrap(b *testing.B) {
	const apply = "$TF apply -auto-approve -var content=$TF_VAR_stamp"
	for _, c := range []struct {
		name, script string
		repo         map[string]string
		mirror       func(testing.TB) string
	}{
		{"terragrunt", "echo content = $TF_VAR_stamp >common.tfvars; terragrunt run --all apply", terragruntRepo(probeUnit), tools.ReleasedMirror},
		{"s3", opening("s3") + apply, scriptRepo("s3", twoFiles), tools.ReleasedMirror},
		{"kubernetes", opening("kubernetes") + apply, scriptRepo("kubernetes", twoFiles), tools.ReleasedMirror},
		{"saved-plan", opening("s3") + "echo content = $TF_VAR_stamp >prod.tfvars" + planAndApply, scriptRepo("s3", twoFiles), tools.ReleasedMirror},
		{"aws", opening("s3") + apply, scriptRepo("s3", awsParameters), tools.ReleasedAWS},
	} {
		b.Run(c.name, func(b *testing.B) {
			s := newSite(b, tools.Runtimes(b)[0], c.repo)
			s.useMirror(c.mirror(b))
			if c.name == "aws" {
				s.env = slices.Concat(mototest.Start(b).Env(), s.env) // the state stays with the site's gateway
			}
			took := func(isBare bool, flags ...string) float64 {
				s.isBare, s.flags = isBare, flags
				p := s.start("export TF_VAR_stamp=$(date +%N | sed s/^/1/)\n" + c.script)
				began := time.Now()
				<-p.ended
				defer func() { p.ends(0).isProtected() }()
				return time.Since(began).Seconds()
			}
			took(true)
			var bare, withDiff, withoutDiff float64
			for b.Loop() {
				bare += took(true)
				withDiff += took(false)
				withoutDiff += took(false, "--keep-diff=false")
			}
			b.ReportMetric(bare/float64(b.N), "bare-s")
			b.ReportMetric(withDiff/bare, "default/bare")
			b.ReportMetric(withoutDiff/bare, "no-diff/bare")
		})
	}
}

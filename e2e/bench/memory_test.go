//go:build integration

package bench

import (
	"testing"
	"time"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/test/mototest"
	"github.com/captf/captf-runner/internal/test/tools"
)

// BenchmarkPodMemory reports the most memory that all processes of a first apply hold at once. It counts anonymous
// memory, because the kernel can drop the pages of programs before it kills a container.
func BenchmarkPodMemory(b *testing.B) {
	for _, runtime := range tools.Runtimes(b) {
		settings := onAPIServer(b)
		for name, newApply := range map[string]func(*testing.B) job{
			"none": func(b *testing.B) job { return newJob(b, runtime.Path, "bare", "kubernetes", settings()) },
			"kubernetes": func(b *testing.B) job {
				j, _ := configMaps{count: 150}.newJob(b, runtime.Path)
				return j
			},
			"aws": func(b *testing.B) job {
				j := newJob(b, runtime.Path, "aws-quick", "kubernetes", settings())
				j.env = append(j.env, mototest.Start(b).Env()...)
				return j
			},
		} {
			b.Run(runtime.Name+"/"+name, func(b *testing.B) {
				most := 0
				for b.Loop() {
					most = max(most, newApply(b).asInAPod().peakOfAll(b))
				}
				b.ReportMetric(float64(most>>10), "anonymous-MiB")
			})
		}
	}
}

// peakOfAll returns KiB.
func (j job) peakOfAll(b *testing.B) (most int) {
	j.env = append(j.env, "GOGC=100") // as in a small pod: with this machine's memory, the runner would raise it
	cmd := j.runner(b)
	ended := make(chan error)
	go func() { ended <- cmd.Run() }()
	for {
		select {
		case err := <-ended:
			if err != nil {
				b.Fatal(err)
			}
			return most
		case <-time.After(20 * time.Millisecond):
		}
		sum := 0
		for _, p := range harness.ProcessesIn(j.dir) {
			kib, _ := harness.Memory(p.PID, "RssAnon") // it may have ended
			sum += kib
		}
		most = max(most, sum)
	}
}

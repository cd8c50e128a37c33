//go:build integration

package bench

import (
	"encoding/pem"
	"errors"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/captf/captf-runner/internal/test/mirrortest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// BenchmarkProviderCache compares init with a warm cache, which a network mirror has filled, to init with a
// mirror in the image. The root requires the aws provider and has no resource of it, so little follows init.
func BenchmarkProviderCache(b *testing.B) {
	mirror := mirrortest.New(b, tools.Released(b, "aws"), "registry.terraform.io/hashicorp/aws", "6.46.0")
	server := httptest.NewTLSServer(mirror)
	defer server.Close()
	for _, runtime := range tools.Runtimes(b) {
		cache := b.TempDir()
		for _, lock := range []string{"unlocked", "locked"} {
			b.Run(runtime.Name+"/"+lock, func(b *testing.B) {
				j := newJob(b, runtime.Path, "aws-unused", "http", onStateServer(b)())
				put := func(name string, text []byte, err error) {
					if err = errors.Join(err, os.WriteFile(filepath.Join(j.dir, name), text, 0o600)); err != nil {
						b.Fatal(err)
					}
				}
				put("ca.pem", pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}), nil)
				put("network.tfrc", []byte(mirrortest.Config(server.URL)), nil)
				j.env = append(j.env, "SSL_CERT_FILE="+filepath.Join(j.dir, "ca.pem"))
				cached := []string{"--cli-config", "network.tfrc", "--provider-cache", cache}
				j.initTime(b, cached...)
				if lock == "locked" {
					text, err := os.ReadFile(filepath.Join(j.dir, "work/root/.terraform.lock.hcl"))
					put("config/.terraform.lock.hcl", text, err)
				}
				mirror.Downloads.Store(0)
				var inImage, warm, ratios []cost
				for i := 0; b.Loop(); i++ {
					if i%2 == 0 {
						inImage, warm = append(inImage, j.initTime(b)), append(warm, j.initTime(b, cached...))
					} else {
						warm, inImage = append(warm, j.initTime(b, cached...)), append(inImage, j.initTime(b))
					}
					ratios = append(ratios, cost{wall: warm[i].wall / inImage[i].wall})
				}
				if mirror.Downloads.Load() > 0 {
					b.Fatal("the cache was not warm")
				}
				b.ReportMetric(0, "ns/op")
				b.ReportMetric(median(inImage).wall, "mirror-ms")
				b.ReportMetric(median(warm).wall, "cache-ms")
				b.ReportMetric(median(ratios).wall, "ratio")
			})
		}
	}
}

// initTime returns how long init takes in a run without a data directory, as in a Job.
func (j job) initTime(b *testing.B, flags ...string) cost {
	if err := os.RemoveAll(filepath.Join(j.dir, "work")); err != nil {
		b.Fatal(err)
	}
	measure(b, j.runner(b, append(flags, "--op", "refresh")...))
	document, err := os.ReadFile(filepath.Join(j.dir, "result.json"))
	if err != nil {
		b.Fatal(err)
	}
	r, err := result.Decode(document)
	if err != nil || r.Steps[0].Name != "init" {
		b.Fatalf("%v: %s", err, document)
	}
	return cost{wall: milliseconds(time.Duration(r.Steps[0].Seconds))}
}

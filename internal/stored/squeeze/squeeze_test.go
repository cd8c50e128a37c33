package squeeze

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"encoding/hex"
	"io"
	"math/rand/v2"
	"os/exec"
	"strings"
	"testing"
)

func random(n int) []byte {
	data := make([]byte, n)
	_, _ = rand.NewChaCha8([32]byte{}).Read(data)
	return data
}

func wantContent(t *testing.T, compressed, want []byte) {
	t.Helper()
	z, err := gzip.NewReader(bytes.NewReader(compressed))
	if err != nil {
		t.Fatal(err)
	}
	if got, err := io.ReadAll(z); err != nil || !bytes.Equal(got, want) {
		t.Fatalf("it decompresses to %d other bytes: %v", len(got), err)
	}
}

// The limits are the sizes that Go 1.26 gave at its default level, rounded down.
func TestWhatFittedStillFits(t *testing.T) {
	for name, tt := range map[string]struct {
		plain []byte
		limit int
	}{
		"base64": {base64.StdEncoding.AppendEncode(nil, random(900_000)), 903_500},
		"hex":    {hex.AppendEncode(nil, random(600_000)), 630_000},
	} {
		compressed := Fit(Bytes(tt.plain), tt.limit)
		if len(compressed) > tt.limit {
			t.Errorf("%s takes %d bytes, want at most %d", name, len(compressed), tt.limit)
		}
		wantContent(t, compressed, tt.plain)
	}
}

func TestFitLeavesAloneWhatFitsOrIsFarTooLong(t *testing.T) {
	compressed := Bytes(hex.AppendEncode(nil, random(50_000)))
	for _, limit := range []int{len(compressed), len(compressed) / 2} {
		if !bytes.Equal(Fit(compressed, limit), compressed) {
			t.Errorf("with the limit %d, %d bytes were compressed again", limit, len(compressed))
		}
	}
}

func TestDefaultSize(t *testing.T) {
	plain := base64.StdEncoding.AppendEncode(nil, random(300_000))
	var loose bytes.Buffer
	z := gzip.NewWriter(&loose)
	_, _ = z.Write(plain)
	_ = z.Close()
	if got := DefaultSize(Bytes(plain)); got != loose.Len() {
		t.Errorf("got %d, want %d", got, loose.Len())
	}
}

func TestNoProgramCompressesAtAQuickLevel(t *testing.T) {
	grep := exec.Command("grep", "-rnE", `gzip\.(NewWriter\(|BestSpeed)`, "--include=*.go", "--exclude=*_test.go", "cmd", "internal", "runner")
	grep.Dir = "../../.."
	if found, _ := grep.Output(); grep.ProcessState.ExitCode() != 1 {
		t.Errorf("use squeeze.NewWriter in:\n%s", strings.TrimSpace(string(found)))
	}
}

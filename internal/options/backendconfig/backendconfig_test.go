package backendconfig

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/captf/captf-runner/internal/test/filetest"
)

func fileWith(t *testing.T, content string) string {
	path := filepath.Join(t.TempDir(), "backend")
	filetest.Put(t, path, content)
	return path
}

func TestFileIsReadHoweverItIsSaved(t *testing.T) {
	lines := []string{`bucket = "b=c"`, "encrypt=true", `endpoints = { s3 = "http://h" }`, "key_pem = <<EOT\na\nEOT"}
	want := []Setting{
		{"bucket", "b=c", true, false}, {"encrypt", "true", true, true}, {"endpoints", `{"s3":"http://h"}`, true, true}, {"key_pem", "a\n", true, false},
	}
	random := rand.New(rand.NewPCG(1, 2))
	pick := func(texts ...string) string { return texts[random.IntN(len(texts))] }
	for range 200 {
		random.Shuffle(len(lines), func(i, j int) { lines[i], lines[j] = lines[j], lines[i] })
		var text []string
		for _, line := range lines {
			text = append(text, pick("", "\n", "# a = 1\n", "// é\n", "/* a\n*/ ", "\t")+line)
		}
		content := pick("", "\ufeff") + strings.ReplaceAll(strings.Join(text, "\n")+pick("", "\n", "\n\n"), "\n", pick("\n", "\r\n"))
		got, err := Read([]string{fileWith(t, content)})
		if diff := cmp.Diff(want, got); err != nil || diff != "" {
			t.Fatalf("%q: %v (-want +got):\n%s", content, err, diff)
		}
	}
}

func TestErrorNamesTheLineAndNoValue(t *testing.T) {
	for _, wrong := range []string{"key = hunter2", `key = "hunter2`, "# a\rkey = \"hunter2\"", "hunter2", "hunter2 {}", `a = "hunter2"`, `key: "hunter2"`, `key = 'hunter2'`, `key = "${hunter2}"`} {
		path := fileWith(t, "a = 1\n\n"+wrong)
		_, err := Read([]string{path})
		if text := fmt.Sprint(err); !strings.Contains(text, path+":3") || strings.Contains(text, "hunter2") {
			t.Errorf("%s: %v", wrong, err)
		}
	}
	for _, arg := range []string{"hunter2", "=hunter2", "/hunter2/x", strings.Repeat("hunter2", 100)} {
		if _, err := Read([]string{"a=1", arg}); !strings.Contains(fmt.Sprint(err), "setting 2 of 2") || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%.20s: %v", arg, err)
		}
	}
}

func TestLaterSettingWins(t *testing.T) {
	all, err := Read([]string{"a=flag", fileWith(t, `{"a": "file", "b": "file", "//": "a comment"}`), " b=flag"})
	if diff := cmp.Diff([]Setting{{"a", "file", true, false}, {Key: "b", Value: "flag"}}, Effective(all)); err != nil || diff != "" {
		t.Errorf("%v (-want +got):\n%s", err, diff)
	}
}

func TestWrittenFileHasTheSameSettings(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	pieces := []string{"$", "%", "{", "}", "${", "%{", "~", `"`, `\`, "\n", "\r", "\b", "\x00", "<", "é", "\U000e0001", "null", "a"}
	for range 2000 {
		var text string
		for range random.IntN(7) {
			text += pieces[random.IntN(len(pieces))]
		}
		nested, _ := json.Marshal(map[string][]string{text: {text}})
		want := []Setting{{"a", text, true, false}, {"b", string(nested), true, true}, Null("c")}
		got, err := parse("file", File("http", want))
		if diff := cmp.Diff(want, got); err != nil || diff != "" {
			t.Fatalf("%q: %v (-want +got):\n%s", text, err, diff)
		}
	}
}

func TestKeyInJSONHasToBeAName(t *testing.T) {
	if got, err := parse("file.json", []byte(`{"# key": "a"}`)); err == nil {
		t.Errorf("got %v, which would be a comment in HCL", got)
	}
}

func TestBlockStaysABlock(t *testing.T) {
	for _, value := range []string{`{"args":["a"]}`, `[{"args":["a"]}]`} {
		if got := string(File("kubernetes", []Setting{{"exec", value, true, true}})); got != "exec {\n  args = [\"a\"]\n}\n" {
			t.Errorf("%s becomes %s", value, got)
		}
	}
}

func TestTemplateInJSONNamesNoState(t *testing.T) {
	for content, isRefused := range map[string]bool{`{"key": "${var.env}"}`: true, `{"password": "${a%{"}`: false, `key = "$${a}"`: false} {
		if _, err := parse("file", []byte(content)); (err != nil) != isRefused {
			t.Errorf("%s: %v", content, err)
		}
	}
}

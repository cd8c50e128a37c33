//go:build e2e

package webpage

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/log"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"
)

// tab is a browser tab. If the browser complains about the page, the test fails.
type tab struct {
	t      *testing.T
	ctx    context.Context
	server *server

	mu       sync.Mutex
	requests []string
	problems []string
}

// step is something that the browser does, with no result.
type step = chromedp.Action[chromedp.Void]

// send is the step that sends a command of the browser's protocol.
func send[P, R any](command cdp.Command[P, R], params P) step {
	return chromedp.Func(func(ctx context.Context, t *chromedp.Target) error {
		_, err := cdp.Call(ctx, t, command, params)
		return err
	})
}

func openTab(t *testing.T, s *server, first ...step) *tab {
	t.Helper()
	path, err := exec.LookPath("chromium")
	if err != nil {
		t.Fatal("chromium is not installed, and a page cannot be tested without a browser: scripts/chromium.sh installs it with apt-get")
	}
	opts := append(chromedp.DefaultExecAllocatorOptions[:], chromedp.ExecPath(path), chromedp.NoSandbox, chromedp.WindowSize(1100, 900),
		chromedp.WSURLReadTimeout(time.Minute))
	ctx, cancel := chromedp.NewExecAllocator(t.Context(), opts...)
	t.Cleanup(cancel)
	b := &tab{t: t, server: s}
	ctx, cancel = chromedp.NewContext(ctx, chromedp.WithListener(b.heard))
	t.Cleanup(cancel)
	b.ctx, cancel = context.WithTimeout(ctx, 2*time.Minute)
	t.Cleanup(cancel)
	b.do(send(network.Enable, network.EnableParams{}), send(log.Enable, cdp.Empty{}), send(runtime.Enable, cdp.Empty{}))
	b.do(first...)
	t.Cleanup(b.verify)
	return b
}

// heard records the requests of the page and the complaints of the browser.
func (b *tab) heard(ev any) {
	b.mu.Lock()
	defer b.mu.Unlock()
	switch ev := ev.(type) {
	case *network.EventRequestWillBeSent:
		b.requests = append(b.requests, ev.Request.URL)
	case *log.EventEntryAdded:
		if ev.Entry.Source != "network" { // these include requests that the server refuses
			b.problems = append(b.problems, ev.Entry.Text)
		}
	case *runtime.EventExceptionThrown:
		b.problems = append(b.problems, (&chromedp.ExceptionError{ExceptionDetails: ev.ExceptionDetails}).Error())
	}
}

func (b *tab) verify() {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, p := range b.problems {
		b.t.Errorf("the browser says: %s", p)
	}
	for _, url := range b.requests {
		if !strings.Contains(url, strings.TrimPrefix(b.server.url, "http://")) {
			b.t.Errorf("the page asks for %s, which is not the server's", url)
		}
	}
}

func (b *tab) do(steps ...step) {
	b.t.Helper()
	b.get(chromedp.Steps(steps...))
}

// get returns the result of an action.
func (b *tab) get[T any](action chromedp.Action[T]) T {
	b.t.Helper()
	result, err := chromedp.Run(b.ctx, action)
	if err != nil {
		b.t.Fatal(err)
	}
	return result
}

// open shows a page of the server.
func (b *tab) open(path string) {
	b.t.Helper()
	b.do(chromedp.Navigate(strings.Replace(b.server.url, "://", "://"+user+":"+password+"@", 1)+path), chromedp.WaitReady("main"))
}

// text returns the text of an element as a person reads it.
func (b *tab) text(selector string) string {
	b.t.Helper()
	return strings.Join(strings.Fields(b.get(chromedp.Text(chromedp.CSS(selector)))), " ")
}

func (b *tab) html() string {
	b.t.Helper()
	return b.get(chromedp.OuterHTML(chromedp.CSS("html")))
}

// want checks that an element contains each of the texts.
func (b *tab) want(selector string, texts ...string) {
	b.t.Helper()
	got := b.text(selector)
	for _, text := range texts {
		if !strings.Contains(got, text) {
			b.t.Errorf("%s reads %q, want %q in it", selector, got, text)
		}
	}
}

// waitFor waits until an element contains a text.
func (b *tab) waitFor(selector, text string) {
	b.t.Helper()
	var got string
	for end := time.Now().Add(time.Minute); time.Now().Before(end); time.Sleep(50 * time.Millisecond) {
		// In one request: between two, the page may replace the element.
		got = b.get(chromedp.Evaluate[string](`document.querySelector("` + selector + `")?.innerText ?? ""`))
		if got = strings.Join(strings.Fields(got), " "); strings.Contains(got, text) {
			return
		}
	}
	b.t.Fatalf("%s reads %q, want %q in it", selector, got, text)
}

// submit opens the summary above a form, types an ID into the form, and sends it.
func (b *tab) submit(form, id string) {
	b.t.Helper()
	b.do(chromedp.Click(chromedp.CSS(`details:has(form[action$="`+form+`"]) summary`)),
		chromedp.SendKeys(chromedp.CSS(`form[action$="`+form+`"] input[name=id]`), id))
	b.follow(`form[action$="` + form + `"] button`)
}

// follow clicks on something that leads to another page, and returns the status of that page.
func (b *tab) follow(selector string) int64 {
	b.t.Helper()
	resp, err := chromedp.RunResponse(b.ctx, chromedp.Click(chromedp.CSS(selector)))
	if err != nil {
		b.t.Fatal(err)
	}
	return resp.Status
}

// shotsVar is the variable that names a directory for screenshots, for people to look at.
const shotsVar = "WEBPAGE_SHOTS"

func (b *tab) shot(name string) {
	b.t.Helper()
	dir := os.Getenv(shotsVar)
	if dir == "" {
		return
	}
	png := b.get(chromedp.FullScreenshot(100))
	if err := os.WriteFile(filepath.Join(dir, name+".png"), png, 0o600); err != nil {
		b.t.Error(err)
	}
}

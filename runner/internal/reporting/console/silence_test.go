package console

import (
	"fmt"
	"io"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestRemind(t *testing.T) {
	pause := func(seconds time.Duration) { time.Sleep(seconds * time.Second) }
	for name, tt := range map[string]struct {
		work func(*Console)
		want string // the second and the step of each reminder
	}{
		"quick work": {func(*Console) { pause(9) }, ""},
		"silence":    {func(*Console) { pause(75) }, "10 waiting, 40 waiting, 70 waiting, "},
		"a line":     {func(c *Console) { pause(9); c.Print("a"); pause(9); c.Relay("b", true); pause(11) }, "28 waiting, "},
		"a record":   {func(c *Console) { pause(9); c.With("a", 1).Info("b"); pause(11) }, "19 waiting, "},
		"a line soon after a reminder": {
			func(c *Console) { pause(11); c.Print("a"); pause(30) }, "10 waiting, 40 waiting, ",
		},
		"a line just before the next": {
			func(c *Console) { pause(39); c.Print("a"); pause(11) }, "10 waiting, 49 waiting, ",
		},
		"steps": {func(c *Console) {
			_ = c.Step("plan", func() error {
				_ = c.Step("show", func() error { pause(11); return nil })
				pause(30)
				return nil
			})
			pause(30)
		}, "10 show, 40 plan, 70 waiting, "},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var got strings.Builder
				var start time.Time
				noteStep := func(_ []string, a slog.Attr) slog.Attr {
					if a.Key == "step" {
						fmt.Fprintf(&got, "%.0f %s, ", time.Since(start).Seconds(), a.Value)
					}
					return a
				}
				c := New(io.Discard, false, slog.NewTextHandler(io.Discard, &slog.HandlerOptions{ReplaceAttr: noteStep}))
				pause(60) // the silence before the work does not count
				start = time.Now()
				end := c.Remind("working")
				tt.work(c)
				end()
				pause(60)
				if got.String() != tt.want {
					t.Errorf("got %q, want %q", &got, tt.want)
				}
			})
		})
	}
}

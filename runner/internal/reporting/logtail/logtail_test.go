package logtail

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/captf/captf-runner/internal/stored/history"
)

func TestTailIsTheEndFromALine(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	var tail Tail
	var all strings.Builder
	for n := range 100 {
		text := strings.Repeat(fmt.Sprintln("line", n), 1+random.IntN(1+n*n))
		fmt.Fprint(&tail, text)
		all.WriteString(text)
		log, _ := tail.since(-1)
		whole := all.String()
		if string(log.Text) != whole[log.Omitted:] || len(log.Text) > history.MaxLog || len(log.Text) < min(len(whole), history.MaxLog-10) || !strings.HasPrefix(string(log.Text), "line") {
			t.Fatalf("after %d bytes it omits %d and has %d", len(whole), log.Omitted, len(log.Text))
		}
	}
}

func TestKeep(t *testing.T) {
	hang := errors.New("hang")
	for name, tt := range map[string]struct {
		answers  []error
		saves    string
		warnings int
		waited   time.Duration
	}{
		"only what is new":         {nil, "a ab abc ", 0, 0},
		"a failure is made up for": {[]error{errors.New("busy"), errors.New("busy")}, "a a ab abc ", 1, 0},
		"a refusal is final":       {[]error{ErrRefused}, "a ", 1, 0},
		"no answer":                {[]error{nil, nil, hang}, "a ab abc ", 0, time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var tail Tail
				saves, warnings := "", 0
				save := func(ctx context.Context, log history.Log) (err error) {
					saves += string(log.Text) + " "
					if len(tt.answers) > 0 {
						err, tt.answers = tt.answers[0], tt.answers[1:]
					}
					if err == hang {
						<-ctx.Done()
					}
					return err
				}
				fmt.Fprint(&tail, "a")
				finish := tail.Keep(save, Interval, func(error) { warnings++ })
				time.Sleep(Interval * 3 / 2)
				fmt.Fprint(&tail, "b")
				time.Sleep(Interval * 5)
				fmt.Fprint(&tail, "c")
				before := time.Now()
				finish(time.Second)
				if saves != tt.saves || warnings != tt.warnings || time.Since(before) != tt.waited {
					t.Errorf("saves %q, %d warnings, waited %s", saves, warnings, time.Since(before))
				}
			})
		})
	}
}

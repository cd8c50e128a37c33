package main

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/captf/captf-runner/cmd/captf/internal/inventory"
	"github.com/captf/captf-runner/cmd/captf/internal/relaunch"
	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/internal/stored/jobmark"
	"github.com/captf/captf-runner/runner/naming"
)

func TestStatusPrintsTheInputsOfTheLastApply(t *testing.T) {
	apply := func(flags string) history.Run {
		c := relaunch.Command{Op: naming.Apply}
		for flag := range strings.FieldsSeq(flags) {
			name, value, _ := strings.Cut(flag, "=")
			c.Flags = append(c.Flags, relaunch.Flag{Name: name, Value: value})
		}
		return history.Run{Op: naming.Apply, Outcome: "Succeeded", Command: c.Encode(), Targeted: c.Value("target") != ""}
	}
	good, recorded, failed, long := apply("file=good auto-approve=true replace=a.db"), apply("recorded=true approve=p3:1"), apply("file=bad"), apply("")
	failed.Outcome, failed.Unfinished = "Failed", true
	long.Command = jobmark.LongCommand
	for name, tt := range map[string]struct {
		runs []history.Run
		want string
	}{
		"no approval, no replacement": {[]history.Run{good}, " -f good\n"},
		"repeats":                     {[]history.Run{good, recorded, recorded}, " -f good\n"},
		"a repeat with a variable":    {[]history.Run{good, apply("recorded=true var=n"), recorded}, ` -f good --var n="${TF_VAR_n?}"` + "\n"},
		"a failure after a repeat":    {[]history.Run{good, recorded, failed}, " -f good\n"},
		"a repeat of a failure":       {[]history.Run{good, failed, recorded}, " -f bad\n"},
		"the folder is not known":     {[]history.Run{recorded}, " --recorded\n"},
		"nor after a failure":         {[]history.Run{recorded, failed}, ""},
		"a hotfix":                    {[]history.Run{good, apply("file=fix target=a.db")}, " -f fix --target a.db\nthat apply had --target"},
		"an apply after a hotfix":     {[]history.Run{apply("file=fix target=a.db"), good}, " -f good\n"},
		"a long command":              {[]history.Run{long}, "its command is too long to keep\n"},
	} {
		for i := range tt.runs {
			tt.runs[i].UID = strconv.Itoa(i)
		}
		stack := &inventory.Stack{Entry: &inventory.Entry{Object: naming.Object{Kind: naming.Cluster, Namespace: "ns", Name: "prod"}}}
		v := viewStatus(stack, standing{Summary: history.Summarize(tt.runs, nil)})
		(&cluster{captf: "captf"}).addCommands(stack, &v, tt.runs)
		got := appliedText(v, time.Now())
		if !strings.Contains(got, tt.want) || strings.Count(got, "launch apply") > 1 || tt.want == "" && got != "" {
			t.Errorf("%s: want %q in%s", name, tt.want, got)
		}
	}
}

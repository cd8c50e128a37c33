package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/captf/captf-runner/cmd/captf/internal/console"
	"github.com/captf/captf-runner/cmd/captf/internal/launchcmd"
	"github.com/captf/captf-runner/cmd/captf/internal/schedule"
	"github.com/captf/captf-runner/cmd/captf/internal/stackfile"
	"github.com/captf/captf-runner/internal/cli/cmdline"
	"github.com/captf/captf-runner/internal/stored/review"
	"github.com/captf/captf-runner/internal/text/table"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// batch is a command that launches several stacks. Each stack gets an app of its own, which runs the command line of
// that stack alone. So it goes through the same code, and the same checks.
type batch struct {
	*choice
	app     *app
	shared  *shared
	console *console.Console
	survey  launchcmd.Survey

	// These have an element for each of the chosen names. Only the goroutine of [batch.run] touches them.
	stacks     []schedule.Stack
	rows       []row
	interrupts []chan os.Signal

	events chan event
}

// shared is what the apps of a command's stacks have in common.
type shared struct {
	file    *stackfile.File // read once, so that all stacks see the same
	clients clientCache
}

// task is the work on one stack, in a goroutine of its own.
type task struct {
	index      int
	name       string
	interrupts chan os.Signal
	// change says why the stack counts as changed, if [batch.judge] has checked that.
	change string
	// unsettled names the stacks that this one reads, and whose outputs may be about to change. Its plan is then provisional.
	unsettled []string
}

// event says that a busy stack has reached another stage.
type event struct {
	schedule.Step
	row row // final if the stack has ended
}

func (t task) reaches(stage schedule.Stage, r row) event {
	return event{schedule.Step{Index: t.index, To: stage}, r}
}

// launchSeveral is the body of a launch for which [wantsTable] is true.
func (a *app) launchSeveral(c *cobra.Command, signals <-chan os.Signal) error {
	ch, err := a.choose(c)
	if err != nil {
		return err
	}
	b := a.newBatch(ch)
	b.run(c.Context(), signals, b.launch)
	return b.report()
}

func (a *app) newBatch(ch *choice) *batch {
	n := len(ch.names)
	b := &batch{
		choice: ch, app: a, shared: &shared{file: ch.file}, console: console.New(a.streams.In, a.streams.ErrOut),
		stacks: make([]schedule.Stack, n), rows: make([]row, n), interrupts: make([]chan os.Signal, n), events: make(chan event),
	}
	b.survey.RequiresApproval = ch.requiresApproval
	indexes := map[string]int{}
	for i, name := range ch.names {
		indexes[name] = i
		if !ch.onlyChanged {
			b.stacks[i].Stage = schedule.Due
		}
		if ch.file == nil || ch.file.Stack(name) == nil {
			continue
		}
		for _, other := range ch.file.Stack(name).Reads() {
			if index, isChosen := indexes[other]; isChosen {
				b.stacks[i].Reads = append(b.stacks[i].Reads, index)
			}
		}
	}
	return b
}

// run works until every stack has ended. It calls launch for each stack that is due.
func (b *batch) run(ctx context.Context, signals <-chan os.Signal, launch func(context.Context, task) event) {
	defer b.console.SetStatus("")
	rules := schedule.Rules{Limit: b.concurrency, Asks: b.asks}
	for {
		rules.IsStopped = rules.IsStopped || len(signals) > 0
		for _, step := range schedule.Next(b.stacks, rules) {
			b.take(ctx, step, launch)
		}
		busy, status := b.status()
		if busy == 0 {
			return
		}
		b.console.SetStatus(status)
		select {
		case e := <-b.events:
			b.stacks[e.Index].Stage, b.rows[e.Index] = e.To, e.row
		case signal := <-signals:
			rules.IsStopped = true
			for _, interrupts := range b.interrupts {
				select {
				case interrupts <- signal:
				default: // the stack is not running, or its channel is already full of signals
				}
			}
		}
	}
}

// status returns the number of busy stacks, and a line that names them.
func (b *batch) status() (int, string) {
	var busy []string
	ended := 0
	for i, s := range b.stacks {
		if s.Stage.IsBusy() {
			busy = append(busy, b.names[i])
		} else if s.Stage.HasEnded() {
			ended++
		}
	}
	return len(busy), fmt.Sprintf("%d of %d ended; running: %s", ended, len(b.names), strings.Join(busy, ", "))
}

// readIn is like [schedule.ReadIn], but returns the names of the stacks.
func (b *batch) readIn(reader int, stages ...schedule.Stage) (names []string) {
	for _, i := range schedule.ReadIn(b.stacks, reader, stages...) {
		names = append(names, b.names[i])
	}
	return names
}

func (b *batch) take(ctx context.Context, step schedule.Step, work func(context.Context, task) event) {
	i, name := step.Index, b.names[step.Index]
	b.stacks[i].Stage = step.To
	switch step.To {
	case schedule.Skipped:
		b.rows[i] = row{Outcome: skipped, Detail: "it reads " + strings.Join(b.readIn(i, schedule.Failed, schedule.Skipped), ", "), Next: b.line(b.launchOf(name))}
		return
	case schedule.Left:
		b.rows[i] = row{Outcome: notStarted, ExitCode: result.ExitRetry, Next: b.line(b.launchOf(name))}
		return
	case schedule.Judging:
		work = b.judge
	}
	b.interrupts[i] = make(chan os.Signal, 4)
	t := task{index: i, name: name, interrupts: b.interrupts[i], change: b.rows[i].Detail, unsettled: b.readIn(i, schedule.Unsettled)}
	go func() { b.events <- work(ctx, t) }()
}

// execute runs a command for one stack, in an app of its own.
func (b *batch) execute(ctx context.Context, t task, among *launchcmd.Among, out, errOut io.Writer, args []string) (*cobra.Command, error) {
	a := b.app
	own := &app{
		name: a.name, streams: streams{In: a.streams.In, Out: out, ErrOut: errOut}, flags: newConfigFlags(), getenv: a.getenv, now: a.now,
		poll: a.poll, interrupts: t.interrupts, among: among, shared: b.shared,
	}
	return own.execute(ctx, own.newRootCommand(), args)
}

// judge finds out whether a stack has changed.
func (b *batch) judge(ctx context.Context, t task) event {
	window, among := b.console.Window(t.name), &launchcmd.Among{Survey: &b.survey}
	c, err := b.execute(ctx, t, among, window, window, b.launchOf(t.name))
	switch {
	case err != nil:
		return b.ended(t, among, err, reportError(window, c, err))
	case among.Change == "":
		return t.reaches(schedule.Done, row{Outcome: unchanged})
	}
	return t.reaches(schedule.Due, row{Detail: among.Change})
}

func (b *batch) launch(ctx context.Context, t task) event {
	window := b.console.Window(t.name)
	if t.change != "" {
		fmt.Fprintln(window, table.Printable(t.name+" "+t.change))
	}
	among := &launchcmd.Among{Approval: b.hashes[t.name], Ask: window.Ask, Answered: func() { b.events <- t.reaches(schedule.Running, row{}) }}
	if len(t.unsettled) > 0 {
		among.Provisional = "this plan is provisional, and has no hash: plan again after the apply of " + strings.Join(t.unsettled, ", ")
	}
	c, err := b.execute(ctx, t, among, window, window, b.launchOf(t.name))
	if missing, ok := errors.AsType[missingValue](err); ok && slices.Contains(t.unsettled, missing.stack) {
		return t.reaches(schedule.Unsettled, row{Outcome: waits, Provisional: true, Detail: "it needs an output of " + missing.stack, Next: b.line(b.launchOf(t.name))})
	}
	e := b.ended(t, among, err, reportError(window, c, err))
	if b.format == asMarkdown && among.HasDiff {
		e.row.hasDiff, e.row.diff = true, b.diff(ctx, t, among.Job, window)
	}
	return e
}

// ended returns the event for a stack whose command has ended with this error and this exit code.
func (b *batch) ended(t task, among *launchcmd.Among, err error, code int) event {
	r := row{Outcome: outcomeOf(b.op, among, code), ExitCode: code, Job: among.Job, Detail: among.Detail, Next: among.Next}
	again := b.line(b.launchOf(t.name))
	if code != result.ExitDone && code != result.ExitDrift {
		if exit, ok := errors.AsType[cmdline.Exit](err); ok && exit.Err != nil {
			r.Detail = exit.Err.Error()
		}
		if missing, ok := errors.AsType[missingValue](err); ok {
			r.Next = b.line(slices.Concat([]string{"launch", "apply", missing.stack}, b.global))
		}
		r.Next = cmp.Or(r.Next, launchcmd.AdvisedPlan(err), again)
		return t.reaches(schedule.Failed, r)
	}
	r.Hash, r.HasChanges, r.ChangesOutputs = among.Hash, among.HasChanges, among.ChangesOutputs
	if r.Outcome == provisional {
		r.Provisional, r.Next = true, cmp.Or(r.Next, again)
	}
	if r.Provisional || b.op == naming.Plan && r.ChangesOutputs {
		return t.reaches(schedule.Unsettled, r)
	}
	return t.reaches(schedule.Done, r)
}

// diff returns the diff of a Job as captf plan show finds it, or nil if that fails.
func (b *batch) diff(ctx context.Context, t task, job string, errOut io.Writer) *shownPlan {
	args := slices.Concat([]string{"plan", "show", t.name, "--job=" + job, "--output=" + asJSON}, b.global)
	if b.op == naming.Drift {
		args = append(args, "--drift")
	}
	var text bytes.Buffer
	var p shownPlan
	c, err := b.execute(ctx, t, nil, &text, errOut, args)
	if err == nil {
		err = json.Unmarshal(text.Bytes(), &p)
	}
	if reportError(errOut, c, err) != result.ExitDone {
		return nil
	}
	p.Diff = review.Cut(p.Diff, false) // a comment on a pull request has no room for more
	return &p
}

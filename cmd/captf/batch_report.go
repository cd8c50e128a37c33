package main

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/captf/captf-runner/cmd/captf/internal/launchcmd"
	"github.com/captf/captf-runner/cmd/captf/internal/relaunch"
	"github.com/captf/captf-runner/cmd/captf/internal/schedule"
	"github.com/captf/captf-runner/internal/cli/cmdline"
	"github.com/captf/captf-runner/internal/stored/review"
	"github.com/captf/captf-runner/internal/text/plural"
	"github.com/captf/captf-runner/internal/text/table"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// outcome says what a command with several stacks has done with one of them.
type outcome string

const (
	planned        outcome = "planned"
	provisional    outcome = "provisional"
	waits          outcome = "waits"
	applied        outcome = "applied"
	alreadyApplied outcome = "already-applied"
	succeeded      outcome = "succeeded"
	drifted        outcome = "drifted"
	unchanged      outcome = "unchanged"
	declined       outcome = "declined"
	unfinished     outcome = "unfinished"
	failed         outcome = "failed"
	skipped        outcome = "skipped"
	notStarted     outcome = "not-started"
)

// outcomeOf returns the outcome of a launch that has ended with this exit code.
func outcomeOf(op naming.Op, launch *launchcmd.Among, code int) outcome {
	switch {
	case launch.IsDeclined:
		return declined
	case code == result.ExitDrift:
		return drifted
	case code == result.ExitRetry:
		return unfinished
	case code != result.ExitDone:
		return failed
	case launch.Provisional != "":
		return provisional
	case launch.WasApplied:
		return alreadyApplied
	case op == naming.Plan:
		return planned
	case op == naming.Apply:
		return applied
	}
	return succeeded
}

// row is one stack in the closing table, and in -o json. docs/reference/stacks.md describes the fields.
type row struct {
	Name           string   `json:"name"`
	Outcome        outcome  `json:"outcome"`
	ExitCode       int      `json:"exitCode"`
	Detail         string   `json:"detail,omitempty"`
	Next           string   `json:"next,omitempty"`
	Job            string   `json:"job,omitempty"`
	Hash           string   `json:"hash,omitempty"`
	HasChanges     bool     `json:"hasChanges,omitempty"`
	Provisional    bool     `json:"provisional,omitempty"`
	ChangesOutputs bool     `json:"changesOutputs,omitempty"`
	ReadersToPlan  []string `json:"readersToPlan,omitempty"`

	// These are for -o markdown. diff is nil if it could not be read.
	hasDiff bool
	diff    *shownPlan
}

// batchView is the output of -o json.
type batchView struct {
	ExitCode int   `json:"exitCode"`
	Stacks   []row `json:"stacks"`
}

// line returns a command of captf for a shell.
func (b *batch) line(args []string) string { return relaunch.Typed(b.app.name, args) }

// exitCode returns the exit code of the command, once all stacks have ended.
func (b *batch) exitCode() int {
	var codes []int
	for _, r := range b.rows {
		codes = append(codes, r.ExitCode)
	}
	return schedule.ExitCode(codes)
}

// report prints how the stacks have ended, and returns the command's error.
func (b *batch) report() error {
	for i, name := range b.names {
		b.rows[i].Name = name
		if b.op == naming.Apply && b.rows[i].ChangesOutputs {
			b.rows[i].ReadersToPlan = b.readersLeft(name)
		}
	}
	code := b.exitCode()
	fmt.Fprintln(b.app.streams.ErrOut)
	_ = writeRows(b.app.streams.ErrOut, b.rows, true) // a failed write to standard error cannot be reported
	out := &cmdline.Output{To: b.app.streams.Out}
	switch b.format {
	case asJSON:
		_ = cmdline.JSON(out, batchView{code, b.rows}, "") // out remembers the error
	case asMarkdown:
		fmt.Fprint(out, comment(b.op, b.rows))
	default:
		for _, r := range b.rows {
			if r.Hash != "" {
				fmt.Fprintln(out, table.Printable(r.Name+"="+r.Hash))
			}
		}
	}
	if out.Err != nil {
		code = schedule.ExitCode([]int{code, result.ExitFailed})
	}
	if code == result.ExitDone {
		return nil
	}
	return cmdline.Exit{Code: code, Err: out.Err}
}

// readersLeft returns the stacks of the file that read this one, and that the command has not brought up to date.
func (b *batch) readersLeft(name string) (readers []string) {
	if b.file == nil {
		return nil
	}
	for _, s := range b.file.Stacks {
		if !slices.Contains(s.Reads(), name) {
			continue
		}
		if i := slices.Index(b.names, s.Name); i < 0 || b.stacks[i].Stage != schedule.Done {
			readers = append(readers, s.Name)
		}
	}
	return readers
}

// maxDetail is how many bytes of a detail the table shows. The whole text has been printed before.
const maxDetail = 120

func writeRows(w io.Writer, rows []row, withNext bool) error {
	heading := []string{"STACK", "OUTCOME", "DETAIL", "NEXT"}
	if !withNext {
		heading = heading[:len(heading)-1]
	}
	var cells [][]string
	for _, r := range rows {
		detail := result.Cut(r.Detail, maxDetail)
		if len(r.ReadersToPlan) > 0 {
			detail = strings.TrimPrefix(detail+"; read by "+strings.Join(r.ReadersToPlan, ", "), "; ")
		}
		cells = append(cells, []string{r.Name, string(r.Outcome), detail, r.Next}[:len(heading)])
	}
	return table.Write(w, heading, cells)
}

// pagesWithin returns the diffs of the rows as Markdown. Each gets an equal share of the room, and what a short one
// does not need goes to the longer ones.
func pagesWithin(room int, rows []row) []string {
	pages := make([]string, len(rows))
	var read []int
	for i, r := range rows {
		if r.diff != nil {
			read = append(read, i)
		} else if r.hasDiff {
			pages[i] = fmt.Sprintf("\n**The diff of `%s` could not be read.**\n", r.Job)
			room -= len(pages[i])
		}
	}
	slices.SortFunc(read, func(i, j int) int { return len(rows[i].diff.Diff) - len(rows[j].diff.Diff) })
	for done, i := range read {
		p := rows[i].diff
		pages[i] = "\n" + p.CommentWithin(room/(len(read)-done)-1, rows[i].Name, p.notes()...)
		room -= len(pages[i])
	}
	return pages
}

// comment returns the table and the diffs as Markdown for a pull request. If even the cut diffs do not fit into one
// comment, it leaves some out, and says so at its top.
func comment(op naming.Op, rows []row) string {
	const maxHead = 400
	room, omitted := review.MaxComment-maxHead, 0
	var body strings.Builder
	add := func(text string) {
		if body.Len()+len(text) > room {
			omitted++
			return
		}
		body.WriteString(text)
	}
	shown := slices.DeleteFunc(slices.Clone(rows), func(r row) bool { return r.Outcome == unchanged })
	if len(shown) > 0 {
		var text strings.Builder
		_ = writeRows(&text, shown, false) // cannot fail for a Builder
		for line := range strings.Lines(text.String()) {
			add("    " + line) // no text can end an indented code block
		}
	}
	for _, page := range pagesWithin(room-body.Len(), shown) {
		add(page)
	}
	head := fmt.Sprintf("## captf launch %s: %d %s", op, len(shown), plural.Of("stack", len(shown)))
	if n := len(rows) - len(shown); n > 0 {
		head += fmt.Sprintf(", and %d unchanged", n)
	}
	if omitted > 0 {
		head += fmt.Sprintf("\n\n**This comment has no room for %d of its diffs and rows. `captf plan show STACK` prints a diff.**", omitted)
	}
	return head + "\n\n" + body.String()
}

package runner

import (
	"fmt"
	"io"
	"log/slog"

	"github.com/captf/captf-runner/internal/stored/history"
	"github.com/captf/captf-runner/runner/internal/reporting/console"
	"github.com/captf/captf-runner/runner/internal/reporting/logtail"
)

// newConsole returns the console of a run. With KeepLog, what it prints and logs also goes to s.tail, once
// the console has masked it.
func (s *setup) newConsole(o Options, host Host) *console.Console {
	out := host.Out
	log := slog.DiscardHandler
	if host.Log != nil {
		log = host.Log.Handler()
	}
	if o.KeepLog {
		s.tail = &logtail.Tail{}
		out = io.MultiWriter(s.tail, out)
		log = slog.NewMultiHandler(log, slog.NewTextHandler(s.tail, nil))
	}
	return console.New(out, host.Terminal, log)
}

// keepLog starts saving the end of the log in a Secret, at intervals until the run has ended. Saving a new log deletes
// the oldest log of the state, so a run saves none if it was refused because a launcher or a controller manages the
// stack.
func (s *setup) keepLog() {
	o := &s.options
	if s.tail == nil || s.keepsLog || s.location.Cluster == nil || !s.canKeep() || s.standalone.IsOthers {
		return
	}
	s.keepsLog = true
	run := history.Run{UID: o.JobUID, Job: o.JobName, Op: o.Op}
	if s.location.Stack != nil {
		run.UID = s.standalone.ID
	}
	save := s.location.Cluster.Log(run)
	finish := s.tail.Keep(save, logtail.Interval, func(err error) { s.steps.Console.Warn("the log could not be saved", "error", err) })
	s.onClose(func() { finish(console.DrainTime(s.host.Stop)) })
}

// logEnd appends the run's error, which is masked already, to the saved log. The caller of [Run] prints the error too,
// but only after the log was saved for the last time.
func (s *setup) logEnd(err error) {
	if s.tail != nil && err != nil {
		fmt.Fprintf(s.tail, "captf-runner: %v\n", err)
	}
}

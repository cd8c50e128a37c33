package local

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/captf/captf-runner/runner/internal/reporting/report"
	"github.com/captf/captf-runner/runner/result"
)

// shownVersions is how many versions of the state a local run lists.
const shownVersions = 5

// Summarise prints what happened and where the state is.
func (s *Server) Summarise(w io.Writer, rep *report.Report) {
	page, err := s.states.Versions(context.Background(), s.Name, 0, shownVersions)
	if err != nil || len(page.Versions) == 0 {
		rep.Summarise(w, s.Title(), nil)
		return
	}
	last := page.Versions[0]
	rep.Summarise(w, s.Title(), &result.State{Saved: result.SavedNormally, Serial: &last.Serial, Lineage: last.Lineage})
	fmt.Fprintf(w, "state: %s\n", s.StatePath())
	for _, v := range page.Versions {
		operation := cmp.Or(strings.ToLower(strings.TrimPrefix(v.Operation, "OperationType")), "without a lock")
		fmt.Fprintf(w, "  version %d  serial %d  %s  %s  %d bytes\n", v.Number, v.Serial, v.Time.Local().Format(time.DateTime), operation, v.Bytes)
	}
	if page.Next != 0 {
		fmt.Fprintf(w, "  and older ones: %d\n", page.Next-1)
	}
}

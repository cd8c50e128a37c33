//go:build matrix && torture

package cloud

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"text/tabwriter"

	"github.com/captf/captf-runner/e2e/internal/harness"
)

// ending is what has become of an interrupted apply after its command was repeated.
type ending string

const (
	finishedAlone ending = "finished"
	stoppedToAsk  ending = "asked"
	endedInError  ending = "failed"
	wrongButSaid  ending = "false 0, warned"
	wrongUnsaid   ending = "false 0, silent"
)

var endings = []ending{finishedAlone, stoppedToAsk, endedInError, wrongButSaid, wrongUnsaid}

// scoreboard counts the endings of trials.
type scoreboard struct {
	mu   sync.Mutex
	rows map[scoreKey]*scoreRow
}

type scoreKey struct {
	stack  string
	signal syscall.Signal
}

type scoreRow struct {
	trials, warned int
	endings        map[ending]int
}

func warningsOf(o harness.Outcome) []string {
	return slices.DeleteFunc(strings.Split(o.Stderr, "\n"), func(line string) bool { return !strings.Contains(line, " level=WARN ") })
}

func (b *scoreboard) add(stack string, signal syscall.Signal, e ending, repeated harness.Outcome) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.rows == nil {
		b.rows = map[scoreKey]*scoreRow{}
	}
	key := scoreKey{stack, signal}
	row := cmp.Or(b.rows[key], &scoreRow{endings: map[ending]int{}})
	b.rows[key] = row
	row.trials++
	row.endings[e]++
	if len(warningsOf(repeated)) > 0 {
		row.warned++
	}
}

// total returns how many trials with a signal have finished with no person.
func (b *scoreboard) total(signal syscall.Signal) (finished, trials int) {
	for key, row := range b.rows {
		if key.signal == signal {
			finished += row.endings[finishedAlone]
			trials += row.trials
		}
	}
	return finished, trials
}

func (b *scoreboard) log(t *testing.T) {
	var text strings.Builder
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	fmt.Fprint(table, "stack\tsignal\ttrials\t")
	for _, e := range endings {
		fmt.Fprint(table, e, "\t")
	}
	fmt.Fprintln(table, "with a warning")
	byName := func(a, b scoreKey) int { return cmp.Or(cmp.Compare(b.signal, a.signal), cmp.Compare(a.stack, b.stack)) }
	for _, key := range slices.SortedFunc(maps.Keys(b.rows), byName) {
		row := b.rows[key]
		fmt.Fprintf(table, "%s\t%s\t%d\t", key.stack, key.signal, row.trials)
		for _, e := range endings {
			fmt.Fprint(table, row.endings[e], "\t")
		}
		fmt.Fprintln(table, row.warned)
	}
	_ = table.Flush() // cannot fail in memory
	t.Logf("the rates:\n%s", &text)
}

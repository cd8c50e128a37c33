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
	// finishedAfterAnswer is a retry that has asked, and has ended as the undisturbed apply once a person had answered.
	finishedAfterAnswer ending = "asked"
	endedWrong          ending = "wrong"
)

var endings = []ending{finishedAlone, finishedAfterAnswer, endedWrong}

// verdict is the result of one trial.
type verdict struct {
	ending ending
	causes []string // of its questions
}

// scoreboard counts the endings of trials, and the causes of their questions.
type scoreboard struct {
	mu     sync.Mutex
	rows   map[scoreKey]map[ending]int
	causes map[string]int
}

type scoreKey struct {
	stack  string
	signal syscall.Signal
}

func (b *scoreboard) add(stack string, signal syscall.Signal, v verdict) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.rows == nil {
		b.rows, b.causes = map[scoreKey]map[ending]int{}, map[string]int{}
	}
	key := scoreKey{stack, signal}
	if b.rows[key] == nil {
		b.rows[key] = map[ending]int{}
	}
	b.rows[key][v.ending]++
	for _, cause := range slices.Compact(slices.Sorted(slices.Values(v.causes))) {
		b.causes[cause]++
	}
}

// total returns how many trials with a signal have finished with no person.
func (b *scoreboard) total(signal syscall.Signal) (finished, trials int) {
	for key, row := range b.rows {
		if key.signal == signal {
			finished += row[finishedAlone]
			trials += row[finishedAlone] + row[finishedAfterAnswer] + row[endedWrong]
		}
	}
	return finished, trials
}

// want holds the planned trials with a signal to the floor of their published rate.
func (b *scoreboard) want(t *testing.T, row string, signal syscall.Signal, published harness.Rate, planned int) {
	t.Helper()
	finished, ran := b.total(signal)
	published.Want(t, fmt.Sprint(row, ", ", signal), finished, ran, planned)
}

func (b *scoreboard) log(t *testing.T) {
	var text strings.Builder
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	fmt.Fprint(table, "stack\tsignal\t")
	for _, e := range endings {
		fmt.Fprint(table, e, "\t")
	}
	byName := func(a, b scoreKey) int { return cmp.Or(cmp.Compare(b.signal, a.signal), cmp.Compare(a.stack, b.stack)) }
	for _, key := range slices.SortedFunc(maps.Keys(b.rows), byName) {
		fmt.Fprintf(table, "\n%s\t%s\t", key.stack, key.signal)
		for _, e := range endings {
			fmt.Fprint(table, b.rows[key][e], "\t")
		}
	}
	_ = table.Flush() // cannot fail in memory
	commonestFirst := func(x, y string) int { return cmp.Or(cmp.Compare(b.causes[y], b.causes[x]), cmp.Compare(x, y)) }
	for _, cause := range slices.SortedFunc(maps.Keys(b.causes), commonestFirst) {
		fmt.Fprintf(&text, "\n%d asked because of %s", b.causes[cause], cause)
	}
	t.Logf("the rates:\n%s", &text)
}

package follow

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	typedcorev1 "k8s.io/client-go/kubernetes/typed/core/v1"

	"github.com/captf/captf-runner/internal/text/advice"
	"github.com/captf/captf-runner/internal/text/fold"
	"github.com/captf/captf-runner/internal/text/table"
	"github.com/captf/captf-runner/runner/launch"
)

// podLog copies the log of one pod at a time. After a broken connection it connects again and skips
// what was shown already.
type podLog struct {
	pods typedcorev1.PodInterface
	out  io.Writer
	// folded condenses the log for a person who watches it. It is nil unless out is a terminal.
	folded *fold.Log

	pod   string
	lines int // number of lines shown
	// wasAskedToStop is true if the log has shown that the runner was told to stop, as by an eviction.
	wasAskedToStop bool
	// finalLine is the line in which the runner sums up a failure. It is kept for the end of the command.
	finalLine string
	// question holds the log's lines from the start of the runner's recovery question on. They are not printed yet,
	// because this command may ask the same question in its own words.
	question []string
	ended    chan struct{}
	cancel   context.CancelFunc
	mu       sync.Mutex
}

func newPodLog(pods typedcorev1.PodInterface, out io.Writer) *podLog {
	l := &podLog{pods: pods, out: out}
	if table.Terminal(out) {
		l.folded = &fold.Log{}
	}
	return l
}

// follow shows the log of the run's newest pod in the background, and reports whether it has shown
// any line yet. The log of a pod without a node is available, but empty.
func (l *podLog) follow(ctx context.Context, run launch.Run) bool {
	if len(run.Pods) == 0 {
		return false
	}
	l.open(ctx, run.Pods[len(run.Pods)-1].Name)
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.lines > 0
}

func (l *podLog) open(ctx context.Context, pod string) {
	if l.pod == pod && l.running() {
		return
	}
	if l.pod != pod {
		l.stop()
		l.turnTo(pod)
	}
	ctx, cancel := context.WithCancel(ctx)
	stream, err := l.get(ctx, pod, true)
	if err != nil {
		cancel()
		return // the container has not started
	}
	ended := make(chan struct{})
	l.cancel = cancel
	l.ended = ended
	go func() {
		defer close(ended)
		defer cancel()
		l.copy(stream)
	}()
}

func (l *podLog) turnTo(pod string) {
	l.unfold()
	l.showQuestion()
	l.pod = pod
	l.lines = 0
	l.wasAskedToStop = false
}

// unfold prints the lines that l.folded still holds, and resets it. Call it when the log of a pod has ended.
func (l *podLog) unfold() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.folded != nil {
		l.print(l.folded.End()...)
		l.folded = &fold.Log{}
	}
}

func (l *podLog) running() bool {
	if l.ended == nil {
		return false
	}
	select {
	case <-l.ended:
		return false
	default:
		return true
	}
}

func (l *podLog) get(ctx context.Context, pod string, follow bool) (io.ReadCloser, error) {
	return l.pods.GetLogs(pod, &corev1.PodLogOptions{Container: launch.RunnerContainer, Follow: follow}).Stream(ctx)
}

// copy prints the lines that were not shown before, however long they are, and without terminal
// control characters.
func (l *podLog) copy(stream io.ReadCloser) {
	defer stream.Close()
	r := bufio.NewReader(stream)
	for n := 1; ; n++ {
		line, err := r.ReadString('\n')
		if line != "" && (err == nil || err == io.EOF) {
			l.show(n, line)
		}
		if err != nil {
			return
		}
	}
}

func (l *podLog) show(n int, line string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if n <= l.lines {
		return
	}
	l.lines = n
	line = strings.TrimSuffix(line, "\n")
	l.wasAskedToStop = l.wasAskedToStop || fold.IsStopRequest(line)
	if l.folded == nil {
		l.print(line)
		return
	}
	l.print(l.folded.Line(line)...)
}

// print prints lines of the log, with three exceptions. It holds back the runner's recovery question, in l.question,
// and the runner's last line, in l.finalLine. It drops the line which says that the run ends with an error, because the
// command's closing line says that.
func (l *podLog) print(lines ...string) {
	for _, line := range lines {
		if fold.IsRunEnd(line) {
			continue
		}
		if strings.HasPrefix(line, finalLinePrefix) {
			line, l.finalLine = l.finalLine, line
			if line == "" {
				continue
			}
		}
		if l.question != nil || strings.HasPrefix(line, advice.TimesPrefix) {
			l.question = append(l.question, line)
			continue
		}
		fmt.Fprintln(l.out, table.Printable(line))
	}
}

const finalLinePrefix = "captf-runner: "

// takeFinalLine returns the line in which the runner has summed up its failure, or "" if the log had none, and forgets
// that line. It first prints a recovery question that was held back, because the line refers to it.
func (l *podLog) takeFinalLine() (text string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.showQuestion()
	text = strings.TrimPrefix(l.finalLine, finalLinePrefix)
	l.finalLine = ""
	return text
}

// close stops following the log. It prints the runner's final line, unless takeFinalLine has returned that already.
func (l *podLog) close() {
	l.stop()
	l.unfold()
	text := l.takeFinalLine()
	if text != "" {
		fmt.Fprintln(l.out, table.Printable(finalLinePrefix+text))
	}
}

// hold pauses the printing of the log until release is called, so that no line lands in the middle of a prompt.
func (l *podLog) hold() (release func()) {
	l.mu.Lock()
	return l.mu.Unlock
}

// drainTime is how long to wait for the end of a log. The log of a pod whose node is gone may never
// end.
const drainTime = time.Minute

// disruptedDrainTime replaces drainTime after an eviction. It is shorter, because the next Job is started only
// afterwards.
const disruptedDrainTime = 5 * time.Second

// drain shows the rest of the log of a run that has ended, if its pod still exists.
func (l *podLog) drain(ctx context.Context, run launch.Run) {
	defer l.unfold()
	limit := drainTime
	if run.Outcome != nil && run.Outcome.Reason == launch.ReasonDisruption {
		limit = disruptedDrainTime
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	if l.running() {
		select {
		case <-l.ended: // the log ends with the container
		case <-ctx.Done():
			l.stop()
			return
		}
	}
	if run.Outcome == nil || run.Outcome.Pod == "" {
		return
	}
	if l.pod != run.Outcome.Pod {
		l.turnTo(run.Outcome.Pod)
	}
	stream, err := l.get(ctx, l.pod, false)
	if err == nil {
		l.copy(stream)
	}
}

func (l *podLog) stop() {
	if l.cancel != nil {
		l.cancel()
		<-l.ended
	}
	l.cancel = nil
	l.ended = nil
}

package cli

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/kubernetes"
	"sigs.k8s.io/yaml"

	"github.com/captf/captf-runner/internal/cmdline"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/lease"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// passTimeout limits all requests of one pass together.
const passTimeout = 30 * time.Second

// follower makes passes until one run is booked, and reports what happens in the meantime.
type follower struct {
	Env
	client   kubernetes.Interface
	launcher *launch.Launcher
	object   launch.Object
	mine     func(launch.Run) bool
	detach   bool
	attached bool // to an existing Job, without the settings to create another one
	json     bool
	// failOnDrift gives drift an exit code of its own.
	failOnDrift bool
	planJSON    string // the file of --plan-json

	keyboard *bufio.Reader
	typed    chan string // gets the line that is being read, if any
	asked    string      // the Job whose plan has been shown
	unfit    error       // why no Job may be created

	job  string // name of the run's Job, once it exists
	over bool   // the Job is booked
	gone bool   // the state was removed
	// stopped is true if the person chose to stop the Job.
	stopped bool
	// hindrance is what last kept the Job's pod from starting. The outcome of the Job does not say.
	hindrance string
	waited    bool // for Jobs of machines, holding leases that only expire
	log       *podLog
	said      map[string]bool // texts already printed by once
}

func (e Env) follower(client kubernetes.Interface, l *launch.Launcher, o launch.Object) *follower {
	namespace := o.Identity().Namespace
	f := &follower{
		Env: e, client: client, launcher: l, object: o,
		log:  &podLog{pods: client.CoreV1().Pods(namespace), out: e.Err},
		said: map[string]bool{}, keyboard: bufio.NewReader(e.In),
	}
	l.Policy = func(ctx context.Context, order launch.Order) error {
		if f.job != "" && !f.over { // do not create the Job again if someone deletes it
			return errDeleted
		}
		f.unfit = checkAccount(ctx, client, namespace, order.Template.ServiceAccount)
		return f.unfit
	}
	return f
}

// run makes passes until the run has ended. It repeats failed requests: the Job continues
// regardless.
func (f *follower) run(ctx context.Context) error {
	defer f.log.close()
	for {
		report, err := f.pass(ctx)
		if usage, ok := errors.AsType[cmdline.Exit](err); ok { // from Complete
			return usage
		}
		if err != nil && !passing(err) {
			return err
		}
		if err != nil {
			f.once("%v; trying again", err)
		} else if done, err := f.step(ctx, report); done || err != nil {
			return err
		}
		if err == nil && report.Again {
			continue
		}
		if done, err := f.pause(ctx); done || err != nil {
			return err
		}
	}
}

// pass makes a pass with a timeout, so that an interrupt has an effect even if the API server does
// not answer.
func (f *follower) pass(ctx context.Context) (launch.Report, error) {
	ctx, cancel := context.WithTimeout(ctx, passTimeout)
	defer cancel()
	return f.launcher.Pass(ctx, f.object)
}

// passing reports whether the same request may succeed a moment later.
func passing(err error) bool {
	var status apierrors.APIStatus
	if errors.As(err, &status) {
		code := status.Status().Code
		return code >= 500 || code == 429 || code == 409
	}
	var usage Exit
	return !errors.As(err, &usage) && (requestFailed(err) || errors.Is(err, context.DeadlineExceeded))
}

// step reacts to what a pass did.
func (f *follower) step(ctx context.Context, r launch.Report) (done bool, err error) {
	d := r.Decision
	last := f.last(r)
	if last != nil {
		f.over = true
		f.log.drain(ctx, *last)
		f.gone = f.gone || r.Gone
		if f.gone || !f.cleans(*last) || d.Action == launch.Idle {
			return true, f.finish(ctx, *last)
		}
	}
	switch {
	case r.Created != "":
		return f.created(r, last), nil
	case d.Action == launch.Follow:
		if f.follow(ctx, *d.Run, d.Message); f.mine(*d.Run) && f.awaitsAnswer(*d.Run) {
			return false, f.answer(ctx, *d.Run)
		}
	case d.Action == launch.Wait:
		f.once("%s: %s", d.Reason, d.Message)
		f.waited = f.waited || d.Reason == string(lease.WaitingForMachineOperations)
	case d.Action == launch.Refuse:
		return true, f.refuse(ctx, d, last)
	case d.Action == launch.Cleanup && r.Gone:
		return true, f.sayGone(ctx, r)
	case d.Action == launch.Idle && f.job != "":
		return true, f.deleted(ctx)
	}
	return false, nil
}

// created reports a new Job, and how the previous one ended if the operation takes two.
func (f *follower) created(r launch.Report, last *launch.Run) (done bool) {
	if last != nil {
		f.printEnd(*last)
		f.say("%s", r.Decision.Message)
	}
	f.job, f.over = r.Created, false
	f.say("job %s is created", r.Created)
	switch {
	case f.detach && f.json:
		fmt.Fprintf(f.Out, "{\"job\":%q}\n", r.Created)
	case f.detach:
		fmt.Fprintln(f.Out, r.Created)
	}
	return f.detach
}

// refuse ends the command. If last is not nil, the run itself is done and only the removal of the
// state was refused.
func (f *follower) refuse(ctx context.Context, d launch.Decision, last *launch.Run) error {
	if last != nil && f.attached {
		f.say("the state still exists: %s launch destroy checks it again, and removes it", f.Name())
		return f.finish(ctx, *last)
	}
	if last != nil {
		f.printEnd(*last)
	} else if d.Message == errDeleted.Error() {
		return f.deleted(ctx)
	}
	if f.unfit != nil {
		return f.unfit
	}
	return Exit{Code: refusal(d.Reason), Err: f.refused(d, f.object)}
}

// refused returns the error for a refusal, and points to the doctor for problems with the state.
// The message about a state starts with the reason already, which must not appear twice.
func (e Env) refused(d launch.Decision, o launch.Object) error {
	if d.Reason == launch.ReasonInvalidTemplate && strings.Contains(d.Message, ": image is missing") {
		return errNoImage
	}
	err := fmt.Errorf("%s: %s", d.Reason, strings.TrimPrefix(d.Message, d.Reason+": "))
	if strings.HasPrefix(d.Reason, "State") {
		return fmt.Errorf("%w; %s doctor %s%s says what to do", err, e.Name(), target(o), clusterFlag(o))
	}
	return err
}

func refusal(reason string) int {
	switch reason {
	case launch.ReasonInvalidTemplate:
		return result.ExitUsage
	case launch.ReasonCopyNotFound, launch.ReasonCopyUnusable:
		return result.ExitFailed
	}
	return result.ExitPerson
}

// follow shows the log of a Job, or what keeps it from having one.
func (f *follower) follow(ctx context.Context, run launch.Run, message string) {
	if !f.mine(run) {
		f.once("waiting for the end of job %s: %s; %s launch attach %s -n %s follows it, and stops it after Ctrl-C",
			run.Name, message, f.Name(), run.Name, f.object.Identity().Namespace)
	} else {
		f.job = run.Name
		if f.log.follow(ctx, run) {
			f.hindrance = ""
			return
		}
		f.once("%s", message)
	}
	warnings := f.warnings(ctx, run)
	for _, line := range warnings {
		f.once("%s", line)
	}
	if f.mine(run) {
		f.hinder(run, warnings)
	}
}

// hinder records what keeps the Job's pod from starting or, if there is no pod, from being created.
func (f *follower) hinder(run launch.Run, warnings []string) {
	for _, p := range run.Pods {
		if p.Waiting != "" {
			f.hindrance = fmt.Sprintf("pod %s: %s: %s", p.Name, p.Waiting, p.Message)
		}
	}
	if n := len(warnings); f.hindrance == "" && len(run.Pods) == 0 && n > 0 {
		f.hindrance = warnings[n-1]
	}
}

// last returns the newest run that is followed, or nil if it is not booked.
func (f *follower) last(r launch.Report) *launch.Run {
	for _, runs := range [][]launch.Run{r.Booked, r.Runs} {
		for _, run := range slices.Backward(runs) {
			switch {
			case !f.mine(run):
			case run.Booked:
				return &run
			default:
				return nil
			}
		}
	}
	return nil
}

// cleans reports whether there is more to do after a run. After a destroy the next pass deletes the
// state; if that is encrypted, another destroy is needed first.
func (f *follower) cleans(run launch.Run) bool {
	return run.Op == naming.Destroy && !run.Scope.Targeted() && run.Outcome.Verdict == launch.Succeeded && f.object.Desired().Op == naming.Destroy
}

// newPod matches the names that the Job controller gives to pods of launched Jobs. Every attempt to
// create a pod has another name.
var newPod = regexp.MustCompile(`\b(captf-[a-z0-9-]+-a[0-9]+-[0-9a-f]{6})-[a-z0-9]{5}\b`)

// once prints a text unless it was printed before, since the same problems come and go with every
// attempt.
func (f *follower) once(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	if known := newPod.ReplaceAllString(text, "$1"); !f.said[known] {
		f.said[known] = true
		f.say("%s", text)
	}
}

// pause waits for the next pass. After an interrupt it asks what to do.
func (f *follower) pause(ctx context.Context) (done bool, err error) {
	select {
	case <-ctx.Done():
		return true, ctx.Err()
	case <-f.Interrupts:
		return f.interrupted(ctx)
	case <-time.After(f.Poll):
		return false, nil
	}
}

// interrupted leaves the Job running, unless the person chooses to stop it.
func (f *follower) interrupted(ctx context.Context) (bool, error) {
	switch {
	case f.job == "" && f.waited:
		f.say("no job was created; its leases expire in %s", lease.Grace)
		return true, Exit{Code: result.ExitRetry}
	case f.job == "":
		f.say("no job was created")
		return true, Exit{Code: result.ExitRetry}
	}
	if f.Terminal && f.ask() {
		return false, f.stopJob(ctx)
	}
	f.say("job %s continues: %s launch attach %s -n %s follows it again", f.job, f.Name(), f.job, f.object.Identity().Namespace)
	return true, Exit{Code: result.ExitRetry}
}

// preview prints the Job that would be created.
func (e Env) preview(ctx context.Context, l *launch.Launcher, o launch.Object, output string) error {
	d, job, err := l.Preview(ctx, o)
	if err != nil {
		return err
	}
	if job == nil {
		code := refusal(d.Reason)
		if d.Action == launch.Follow || d.Action == launch.Wait { // trying again helps
			code = result.ExitRetry
		}
		return Exit{Code: code, Err: fmt.Errorf("no job would be created: %w", e.refused(d, o))}
	}
	if output == outputJSON {
		return cmdline.JSON(e.Out, job, "    ")
	}
	text, err := yaml.Marshal(job)
	if err != nil {
		return err
	}
	_, err = e.Out.Write(text)
	return err
}

// Package follow carries out a request of captf launch. It calls the launcher until the Job has ended, shows the Job's
// log meanwhile, and passes the user's answers on to the Job.
//
// A pass is one call of [launch.Launcher.Pass], which takes one step of reconciliation. A run is booked once the
// launcher has recorded its outcome. A successor is the Job that replaces an evicted one.
package follow

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"

	"github.com/captf/captf-runner/cmd/captf/internal/launchcmd/internal/display"
	"github.com/captf/captf-runner/cmd/captf/internal/launchcmd/internal/request"
	"github.com/captf/captf-runner/cmd/captf/internal/launchcmd/internal/successor"
	"github.com/captf/captf-runner/internal/cli/cmdline"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/lease"
	"github.com/captf/captf-runner/runner/naming"
)

// Env is the terminal of the command. launchcmd.Env describes the fields without a comment.
type Env struct {
	Screen     *display.Screen
	In         io.Reader
	Terminal   bool
	Interrupts <-chan os.Signal
	Poll       time.Duration

	// Ask, if not nil, takes the place of In for a launch that shares the terminal. It waits until the launch may ask a
	// question. end gives the terminal back.
	Ask func() (line <-chan string, end func())
	// Answered, if not nil, is called once the person has had the chance to approve the plan.
	Answered func()
}

// follower calls the launcher until the outcome of one run is recorded, and reports what happens in the meantime.
type follower struct {
	Env
	request  *request.Request
	id       naming.Object
	object   launch.Object // what the launcher is given: first the request's object, then that of each successor
	launcher *launch.Launcher
	log      *podLog
	started  time.Time

	keyboard *bufio.Reader
	typed    chan string // gets the line that is being read, if any
	asked    string      // the Job for which the user has been asked to approve a plan
	veto     error       // the error of the last call of [follower.admit], or nil

	job  string // name of the run's Job, once it exists
	over bool   // the Job has ended, and the launcher has recorded its outcome
	gone bool   // the state was removed
	// ended is the last followed run that was seen to have an outcome, even if the launcher has not recorded that yet.
	ended *launch.Run
	// watched is true once a Job of the launch was seen running.
	watched bool
	// isRetried is true once a successor has taken the place of a Job.
	isRetried bool
	pending   *pendingSuccessor
	polls     int // counts the calls of [follower.checkPodEnds]
	// startProblem is what last kept the Job's pod from starting. The outcome of the Job does not say.
	startProblem string
	// The launcher has waited for the Jobs of a Cluster API cluster's machines. It holds leases during that wait, which
	// are not released on an interrupt, but expire.
	waited bool

	report Report
}

// Run carries out the request. An error that calls for a certain exit code is an [Exit].
func Run(ctx context.Context, e Env, r *request.Request) (Report, error) {
	id := r.Object.Identity()
	f := &follower{
		Env: e, request: r, id: id, job: r.Job, object: successor.First{Completer: r.Object, Retries: r.Retries},
		launcher: &launch.Launcher{Clients: launch.NewClients(r.Client, id.Namespace), WaitForForeignLock: r.WaitForLock},
		log:      newPodLog(r.Client.CoreV1().Pods(id.Namespace), e.Screen.Err),
		keyboard: bufio.NewReader(e.In),
		started:  time.Now(),
	}
	err := f.carryOut(ctx)
	f.report.Job = f.job
	return f.report, err
}

func (f *follower) carryOut(ctx context.Context) error {
	if f.request.DryRun {
		return f.preview(ctx)
	}
	f.launcher.Policy = f.admit
	err := f.run(ctx)
	if err == nil || f.job == "" || errors.As(err, new(Exit)) {
		return err
	}
	if f.pending != nil {
		return f.dropSuccessor(ctx, err)
	}
	return f.giveUp(ctx, err)
}

// preview prints the Job that would be created.
func (f *follower) preview(ctx context.Context) error {
	d, job, err := f.launcher.Preview(ctx, f.object)
	if err != nil {
		return f.renamed(err)
	}
	if job != nil {
		return f.Screen.Job(job, f.request.JSON)
	}
	return Exit{Code: refusalCode(d), Err: fmt.Errorf("no job would be created: %w", f.refusal(d))}
}

// admit is the launcher's Policy, which is called before each Job is created. It refuses the Job if the followed Job
// was deleted, if the ServiceAccount is missing, or if the stack requires an approval that the run lacks. It also
// refuses a successor that must no longer be started, for example after a cancel.
func (f *follower) admit(ctx context.Context, order launch.Order) error {
	if f.job != "" && !f.over {
		f.veto = errDeleted
	} else {
		f.veto = f.request.CheckAccount(ctx, order.Template.ServiceAccount)
	}
	if f.veto == nil {
		f.veto = f.request.CheckApproval(ctx, order.Desired)
	}
	if f.veto == nil && f.pending != nil {
		f.veto = f.claimSuccessor(ctx)
	}
	return f.veto
}

// run calls the launcher until the run has ended. After a transient error it tries again, because the Job keeps running
// regardless.
func (f *follower) run(ctx context.Context) error {
	defer f.log.close()
	for {
		report, err := f.pass(ctx)
		f.noteEnd(slices.Concat(report.Runs, report.Decision.Book))
		usage, ok := errors.AsType[cmdline.Exit](err)
		if ok { // a refusal from [request.Object.Complete]
			return usage
		}
		if err != nil && !Transient(err) {
			if report.Created != "" {
				f.turnTo(report.Created)
			}
			return err
		}
		if err != nil {
			f.Screen.Once("%v; trying again", err)
		} else {
			done, err := f.step(ctx, report)
			if done || err != nil {
				return err
			}
		}
		if err == nil && report.Again {
			continue
		}
		done, err := f.pause(ctx)
		if done || err != nil {
			return err
		}
	}
}

// pass calls the launcher once. The call has a timeout, so that the command can react to an interrupt even if the API
// server does not answer.
func (f *follower) pass(ctx context.Context) (launch.Report, error) {
	ctx, cancel := context.WithTimeout(ctx, successor.PassTimeout)
	defer cancel()
	report, err := f.launcher.Pass(ctx, f.object)
	report.Decision.Message = f.withUsersName(report.Decision.Message)
	return report, f.renamed(err)
}

// step reacts to the launcher's report of one pass: it shows the log, asks for an approval, or prints the outcome. done
// is true if the command has to end.
func (f *follower) step(ctx context.Context, r launch.Report) (done bool, err error) {
	d := r.Decision
	last := f.last(r)
	if last != nil {
		f.turnTo(last.Name)
		f.over = true
		f.log.drain(ctx, *last)
		f.gone = f.gone || r.Gone
		if f.gone || !f.cleans(*last) || d.Action == launch.Idle {
			return f.conclude(ctx, *last)
		}
	}
	switch {
	case r.Created != "":
		return f.created(r, last), nil
	case d.Action == launch.Follow:
		f.follow(ctx, *d.Run, d.Message)
		if !f.includes(*d.Run) {
			return false, nil
		}
		if err := f.checkPodEnds(ctx, *d.Run); err != nil {
			return true, err
		}
		if f.awaitsAnswer(*d.Run) {
			return false, f.answer(ctx, *d.Run)
		}
	case d.Action == launch.Wait:
		f.Screen.Once("%s: %s", d.Reason, d.Message)
		f.waited = f.waited || d.Reason == string(lease.WaitingForMachineOperations)
	case d.Action == launch.Refuse && f.pending != nil:
		return f.refuseSuccessor(ctx, d)
	case d.Action == launch.Refuse:
		return true, f.refuse(ctx, d, last)
	case d.Action == launch.Cleanup && r.Gone:
		return true, f.sayGone(ctx, r)
	case d.Action == launch.Idle && f.job != "" && f.pending == nil:
		return true, f.deleted(ctx)
	case d.Action == launch.Idle && f.object.Desired().Op == naming.Recover:
		f.Screen.Say("%s has nothing to recover", f.Screen.Stack(f.id))
		return true, nil
	}
	return false, nil
}

// includes reports whether run is the one that this command follows, and not another run of the same stack.
func (f *follower) includes(run launch.Run) bool {
	if f.request.Job != "" {
		return run.Name == f.request.Job
	}
	desired := f.object.Desired()
	return run.Op == desired.Op && run.Tick == desired.Tick
}

// turnTo makes an existing Job the one that this command follows.
func (f *follower) turnTo(job string) {
	f.job = job
	f.over = false
	f.pending = nil
}

// created reports a new Job. last is the run before it, if the operation takes two Jobs, as the destroy of an encrypted
// state does; its end is printed first. done is true with --detach.
func (f *follower) created(r launch.Report, last *launch.Run) (done bool) {
	if last != nil {
		f.printEnd(*last)
		f.Screen.Say("%s", r.Decision.Message)
	}
	f.turnTo(r.Created)
	f.watched = true
	f.Screen.Say("job %s is created", r.Created)
	if f.request.Detach {
		f.Screen.JobName(r.Created, f.request.JSON)
	}
	return f.request.Detach
}

// follow shows the log of a Job, or the warnings that explain why it has no log yet. If the run is not the one that
// this command follows, it only says that the command waits for that run, and shows the warnings. In both cases it ends
// a Job whose pod will never be admitted; see [follower.stopIfForbidden].
func (f *follower) follow(ctx context.Context, run launch.Run, message string) {
	if !f.includes(run) {
		f.Screen.Once("waiting for the end of job %s: %s; %s launch attach %s -n %s follows it, and launch cancel stops it",
			run.Name, message, f.Screen.Captf(), run.Name, f.id.Namespace)
	} else {
		f.turnTo(run.Name)
		f.watched = f.watched || !run.Finished
		if f.log.follow(ctx, run) {
			f.startProblem = ""
			return
		}
		f.Screen.Once("%s", message)
	}
	var warnings []string
	events := f.warnings(ctx, run)
	for _, e := range events {
		line := fmt.Sprintf("%s: %s: %s", e.InvolvedObject.Name, e.Reason, e.Message)
		f.Screen.Once("%s", line)
		warnings = append(warnings, line)
	}
	f.stopIfForbidden(ctx, run, events)
	if f.includes(run) {
		f.noteStartProblem(run, warnings)
	}
}

// noteStartProblem records what keeps the Job's pod from starting or, if there is no pod, from being created.
func (f *follower) noteStartProblem(run launch.Run, warnings []string) {
	for _, p := range run.Pods {
		if p.Waiting != "" {
			f.startProblem = fmt.Sprintf("pod %s: %s: %s", p.Name, p.Waiting, p.Message)
		}
	}
	n := len(warnings)
	if f.startProblem == "" && len(run.Pods) == 0 && n > 0 {
		f.startProblem = warnings[n-1]
	}
}

// warnings returns the warning events of a Job and its pods. They say why there is no log yet, such as a quota, an
// image or a volume. Without the right to list events it returns nothing.
func (f *follower) warnings(ctx context.Context, run launch.Run) (events []corev1.Event) {
	names := []string{run.Name}
	for _, p := range run.Pods {
		names = append(names, p.Name)
	}
	for _, name := range names {
		selector := fields.Set{"involvedObject.name": name, "type": corev1.EventTypeWarning}.AsSelector().String()
		list, err := f.request.Client.CoreV1().Events(f.id.Namespace).List(ctx, metav1.ListOptions{FieldSelector: selector})
		if err != nil {
			return events
		}
		for _, e := range list.Items {
			// Skip the events about the run's failure, which the command reports itself when it ends.
			if e.Reason != "StepFailed" && e.Reason != "RunFinished" {
				events = append(events, e)
			}
		}
	}
	return events
}

// last returns the newest of the runs that this command follows, once the launcher has recorded its outcome. Until then
// it returns nil.
func (f *follower) last(r launch.Report) *launch.Run {
	for _, runs := range [][]launch.Run{r.Booked, r.Runs} {
		for _, run := range slices.Backward(runs) {
			switch {
			case !f.includes(run):
			case run.Booked:
				return &run
			default:
				return nil
			}
		}
	}
	return nil
}

// cleans reports whether run is a successful destroy of everything, so that the command still has to remove the state.
// The launcher's next pass deletes the state. If the state is encrypted, another destroy Job is needed first.
func (f *follower) cleans(run launch.Run) bool {
	return run.Op == naming.Destroy && !run.Scope.Targeted() && run.Outcome.Verdict == launch.Succeeded && f.object.Desired().Op == naming.Destroy
}

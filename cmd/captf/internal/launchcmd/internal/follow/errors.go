package follow

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/url"
	"strings"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/cmd/captf/internal/launchcmd/internal/display"
	"github.com/captf/captf-runner/internal/cli/cmdline"
	"github.com/captf/captf-runner/internal/kube/viaproxy"
	"github.com/captf/captf-runner/internal/text/shell"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/result"
)

// Exit is an error with the exit code for the program. It is a type of its own, because package launchcmd reports any
// cmdline.Exit from this package as a usage error.
type Exit struct {
	Code int
	Err  error // nil if everything has been printed already
}

func (e Exit) Error() string { return cmdline.Exit(e).Error() }

func (e Exit) Unwrap() error { return e.Err }

// Transient reports whether the same request may succeed a moment later.
func Transient(err error) bool {
	var status apierrors.APIStatus
	if errors.As(err, &status) {
		code := status.Status().Code
		return code >= 500 || code == 429 || code == 409
	}
	proxy, atProxy := errors.AsType[*viaproxy.Error](err)
	untrusted := errors.As(err, new(*tls.CertificateVerificationError))
	if untrusted || (atProxy && proxy.Refused()) {
		return false
	}
	return !errors.As(err, new(Exit)) && (requestFailed(err) || errors.Is(err, context.DeadlineExceeded))
}

// readAttempts is how often [retry] tries a read. It applies to the reads after a run has ended, such as that of the
// outputs.
const readAttempts = 3

// retry repeats a read whose error is [Transient].
func retry[T any](ctx context.Context, pause time.Duration, read func() (T, error)) (T, error) {
	for attempt := 1; ; attempt++ {
		value, err := read()
		if err == nil || !Transient(err) || attempt == readAttempts {
			return value, err
		}
		select {
		case <-ctx.Done():
			return value, err
		case <-time.After(pause):
		}
	}
}

// requestFailed reports whether err comes from a request without a response.
func requestFailed(err error) bool {
	return errors.As(err, new(*url.Error)) || errors.As(err, new(*net.OpError))
}

// errDeleted prevents a new Job from being created after someone deleted the one that is followed.
var errDeleted = errors.New("the job was deleted")

// refuse ends the command after the launcher has refused to go on. last is nil if no Job was started. Otherwise it is a
// destroy that has succeeded, and only the removal of the state was refused.
func (f *follower) refuse(ctx context.Context, d launch.Decision, last *launch.Run) error {
	// The command only follows an existing Job, so it lacks the settings to start another.
	if last != nil && f.request.Job != "" {
		f.Screen.Say("the state still exists: %s launch destroy checks it again, and removes it", f.Screen.Captf())
		return f.finish(ctx, *last)
	}
	if last != nil {
		f.printEnd(*last)
	}
	vetoed := d.Reason == launch.ReasonPolicy
	switch {
	case vetoed && !errors.Is(f.veto, errDeleted):
		return f.veto
	case vetoed && last == nil:
		return f.deleted(ctx)
	}
	return Exit{Code: refusalCode(d), Err: f.refusal(d)}
}

// refusal returns the error for a decision that starts no Job. For a problem with the state, it also suggests captf
// doctor. The message of such a decision already starts with the reason, which is not repeated.
func (f *follower) refusal(d launch.Decision) error {
	object := f.request.Object
	if d.Reason == launch.ReasonInvalidTemplate {
		if err := object.CheckImage(); err != nil {
			return err
		}
	}
	message := f.Screen.Pasteable(d.Message)
	err := fmt.Errorf("%s: %s", d.Reason, strings.TrimPrefix(message, d.Reason+": "))
	if !strings.HasPrefix(d.Reason, "State") {
		return err
	}
	target := f.Screen.Target(f.id)
	if object.Cluster() != "" {
		target += " --cluster-name " + shell.Quote(object.Cluster())
	}
	return fmt.Errorf("%w; %s doctor %s says what to do", err, f.Screen.Captf(), target)
}

// refusalCode returns the exit code for a decision that starts no Job.
func refusalCode(d launch.Decision) int {
	switch {
	case d.Action == launch.Follow, d.Action == launch.Wait:
		return result.ExitRetry
	case d.Reason == launch.ReasonInvalidTemplate:
		return result.ExitUsage
	case d.Reason == launch.ReasonCopyNotFound, d.Reason == launch.ReasonCopyUnusable:
		return result.ExitFailed
	}
	return result.ExitPerson
}

// deleted reports that someone deleted the Job while it was followed, and how its pod ended if that
// still exists.
func (f *follower) deleted(ctx context.Context) error {
	end := "how it ended is unknown"
	pods, err := f.request.Client.CoreV1().Pods(f.id.Namespace).List(ctx, metav1.ListOptions{LabelSelector: batchv1.JobNameLabel + "=" + f.job})
	if err == nil {
		for _, pod := range pods.Items {
			for _, s := range pod.Status.ContainerStatuses {
				if t := s.State.Terminated; t != nil && s.Name == launch.RunnerContainer {
					r, _ := result.Decode([]byte(t.Message))
					end = fmt.Sprintf("its pod %s ended with exit code %d%s", pod.Name, t.ExitCode, display.Did(r))
				}
			}
		}
	}
	return Exit{Code: result.ExitRetry, Err: fmt.Errorf("job %s was deleted while it was running, and %s: run %s doctor %s before you launch again",
		f.job, end, f.Screen.Captf(), f.Screen.Target(f.id))}
}

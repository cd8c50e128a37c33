//go:build integration

package launchcmd

import (
	"errors"
	"net/http"
	"strings"
	"testing"

	"k8s.io/client-go/kubernetes"

	"github.com/captf/captf-runner/internal/test/jobtest"
	"github.com/captf/captf-runner/internal/test/kubetest"
)

func TestOnlyAnApprovedSuccessLiftsRequireApproval(t *testing.T) {
	term := setUp(t)
	approved := func(code int, end jobtest.End, op string, flags ...string) {
		t.Helper()
		ended := term.begin(term.args(op, append(flags, "--approve", someHash)...)...)
		term.evict()
		term.end(end)
		term.code(ended, code)
	}
	wantRequired := func() {
		t.Helper()
		jobs := len(term.jobs())
		for _, flag := range []string{"--dry-run", "--auto-approve", "--keep-root=false", "--require-approval=false"} {
			term.must(4, term.args("apply", "--detach", flag)...)
			term.must(4, term.args("destroy", "--detach", flag)...)
		}
		term.wantJobs(jobs)
	}
	term.must(4, term.args("apply", "--require-approval", "--dry-run")...)
	term.must(0, term.args("apply", "--dry-run")...)

	approved(1, jobtest.Failed, "apply", "--require-approval", "--keep-root=false")
	wantRequired()
	term.must(0, term.args("plan", "--dry-run")...)
	term.env.Terminal = true
	term.must(0, term.args("apply", "--dry-run")...)
	term.must(4, term.args("apply", "--dry-run", "--auto-approve")...)
	term.env.Terminal = false

	approved(1, jobtest.Failed, "apply", "--require-approval=false")
	approved(0, jobtest.Succeeded, "apply")
	wantRequired()
	approved(0, jobtest.Succeeded, "apply", "--require-approval=false")
	term.must(0, term.args("apply", "--dry-run")...)

	term.must(4, term.args("apply", "--require-approval")...)
	approved(0, jobtest.Succeeded, "destroy", "--require-approval=false")
	wantRequired()
}

func TestRequireApprovalReachesALaunchThatIsWaiting(t *testing.T) {
	term := setUp(t)
	term.must(0, term.args("plan", "--detach")...)
	ended := term.begin(term.args("apply")...)
	term.awaitText("waiting for the end of job")
	term.colleague().must(4, term.args("apply", "--require-approval")...)
	term.end(jobtest.Succeeded)
	term.code(ended, 4)
	term.wantJobs(1)
}

// losingRequests loses the requests whose paths contain a text.
type losingRequests struct {
	http.RoundTripper
	text string
}

func (l losingRequests) RoundTrip(r *http.Request) (*http.Response, error) {
	if strings.Contains(r.URL.Path, l.text) {
		return nil, errors.New("no answer")
	}
	return l.RoundTripper.RoundTrip(r)
}

func (t *terminal) loseRequests(text string) {
	config := kubetest.Shared(t).Config()
	config.Wrap(func(next http.RoundTripper) http.RoundTripper { return losingRequests{next, text} })
	t.client = kubernetes.NewForConfigOrDie(config)
}

func TestNoDestroyWithoutTheRequirementOrTheHistory(t *testing.T) {
	term := setUp(t)
	ended := term.begin(term.args("apply")...)
	term.end(jobtest.Succeeded)
	term.code(ended, 0)
	for _, secret := range []string{"captf-require-approval-", "captf-history-"} {
		term.loseRequests(secret)
		term.must(3, "destroy", "prod", "--dry-run")
		term.says(term.err, secret)
	}
}

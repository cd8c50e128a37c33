package operation

import "github.com/captf/captf-runner/runner/internal/recovery"

// New returns an operation whose parts are connected to each other. Its recovery, recorder, resumption and waits have
// only their own options when they are handed in.
func New(request Request, p recovery.Parts, r *recovery.Recovery) *Operation {
	p.Recorder.Dir = p.Dir
	p.Recorder.Root = p.Root
	p.Recorder.Backend = p.Backend
	p.Recorder.Steps = p.Steps
	p.Recorder.Saver = p.Saver

	p.Resumption.Root = p.Root
	p.Resumption.Backend = p.Backend
	p.Resumption.Steps = p.Steps

	p.Waits.Dir = p.Dir
	p.Waits.Steps = p.Steps
	p.Waits.Runtime = p.Runtime
	p.Waits.Recorder = p.Recorder
	p.Waits.Resumption = p.Resumption
	p.Waits.Pull = r.Pull
	p.Waits.Op = request.Op
	p.Waits.ExpectPlan = request.Approval.ExpectPlan
	p.Waits.AwaitsApproval = request.Approval.Await > 0
	p.Waits.Command = r.Command

	r.Parts = p
	r.Op = request.Op
	r.Destroys = request.Destroys()
	return &Operation{Request: request, Parts: p, Recovery: r}
}

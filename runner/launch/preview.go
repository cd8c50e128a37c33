package launch

import (
	"context"

	batchv1 "k8s.io/api/batch/v1"
)

// Preview returns what the next pass would do, and the Job that it would create, or nil if it would
// create none. It writes nothing, so it cannot tell whether the leases are available.
func (l *Launcher) Preview(ctx context.Context, o Object) (Decision, *batchv1.Job, error) {
	p := l.passOver(o)
	d, err := p.deliberate(ctx)
	if err != nil || d.Action != Start {
		return d, nil, p.wrap("gather", err)
	}
	data, err := p.render(ctx)
	if err != nil {
		return d, nil, p.wrap("start", err)
	}
	_, job, err := p.seen.order(p.ref, d, len(data))
	if err != nil {
		d = *refuse(ReasonInvalidTemplate, "%v", err)
	}
	return d, job, nil
}

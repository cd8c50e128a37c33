package report

import (
	"encoding/json"
	"slices"

	"github.com/captf/captf-runner/internal/stored/cause"
)

// encodeCause returns the value for [result.Error.Cause], with secrets masked. It leaves out an import candidate whose
// ID would be masked, since a person might try to import the masked ID.
func (r *Report) encodeCause(s cause.Stop) json.RawMessage {
	secrets := r.console.Secrets
	s.Objects = each(s.Objects, func(o *cause.Object) {
		o.Address = secrets.Address(o.Address)
		o.Source = secrets.Address(o.Source)
		o.Release.Name = secrets.String(o.Release.Name)
		o.Release.Namespace = secrets.String(o.Release.Namespace)
		o.Candidates = slices.DeleteFunc(slices.Clone(o.Candidates), func(id string) bool { return secrets.String(id) != id })
	})
	return s.Encode()
}

// Obstacles records the objects that would stop the next apply.
func (r *Report) Obstacles(objects []cause.Object) {
	r.locked(func() { r.doc.Obstacles = r.encodeCause(cause.Stop{Objects: objects}) })
}

package successor

import (
	"strings"

	"github.com/captf/captf-runner/runner/naming"
)

// addHazards adds what else makes a repeat unsafe, because a person goes on with the command that follows the refusal.
func (r *Refusal) addHazards(f facts) {
	hazards := []*Refusal{f.splitSecret(), f.cutProvisioner()}
	if f.outcome.Unfinished {
		hazards = append(hazards, f.doubleReplace())
	}
	named := r.Why
	for _, h := range hazards {
		if h == nil || h.Why == named {
			continue
		}
		r.Why += "; also, " + h.Why
		r.First = strings.TrimPrefix(r.First+", "+h.First, ", ")
		r.NeedsPlan = r.NeedsPlan || h.NeedsPlan
	}
}

func (f facts) splitSecret() *Refusal {
	if f.handover == nil || f.handover.WriteOnly == "" {
		return nil
	}
	return &Refusal{
		Why:   f.handover.WriteOnly + " share a generated secret in write-only arguments, which only some of them may have got",
		First: "raise the version of that argument in all of them", NeedsPlan: true,
	}
}

func (f facts) cutProvisioner() *Refusal {
	if f.handover == nil || f.handover.Provisioners == "" {
		return nil
	}
	return &Refusal{Why: "a provisioner of " + f.handover.Provisioners + " may have been cut off", First: "check that the provisioner can run again"}
}

func (f facts) doubleReplace() *Refusal {
	if f.launch == nil {
		return nil
	}
	d := f.launch.Desired
	replaces := d.Op == naming.Apply && d.Scope != nil && len(d.Scope.Replace) > 0
	if !replaces || f.approved != "" || d.Approval.Await > 0 {
		return nil
	}
	return &Refusal{Why: "--replace without an approval could replace an object twice", First: "leave out what has been replaced"}
}

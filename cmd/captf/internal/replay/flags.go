package replay

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/captf/captf-runner/internal/options/runflag"
	"github.com/captf/captf-runner/runner/naming"
)

// joinValues returns the flags in args, each as one word of the form --name=value. It drops all other words, so that
// nothing from the Job's arguments can be taken for the COMMAND of captf-runner debug.
func joinValues(args []string) []string {
	flags, _ := joinSpelled(args, args)
	return flags
}

// joinSpelled joins the flags in args with their values, as [joinValues] describes. The list spelling has another form
// of each argument, such as the form before $(NAME) was expanded. The second result is that list, joined at the same
// places.
func joinSpelled(args, spelling []string) (flags, spelled []string) {
	for i, arg := range args {
		last := len(flags) - 1
		switch {
		case arg == "--": // the command of an exec follows
			return flags, spelled
		case strings.HasPrefix(arg, "-"):
			flags, spelled = append(flags, "--"+strings.TrimLeft(arg, "-")), append(spelled, spelling[i])
		case last >= 0 && !strings.Contains(flags[last], "="):
			flags[last] += "=" + arg
			spelled[last] += "=" + spelling[i]
		}
	}
	return flags, spelled
}

func nameOf(flag string) string {
	name, _, _ := strings.Cut(strings.TrimPrefix(flag, "--"), "=")
	return name
}

func lastValue(flags []string, f runflag.Flag) string {
	for _, flag := range slices.Backward(flags) {
		if flag == f.String() {
			return "true"
		}
		if value, found := strings.CutPrefix(flag, f.Arg("")); found {
			return value
		}
	}
	return ""
}

// readFlags expands the runner's arguments as a kubelet does.
func (r *Replay) readFlags() {
	args, public := joinValues(r.expandedArgs(r.env)), joinValues(r.expandedArgs(r.public))
	r.hasSecretFlag = slices.ContainsFunc(args, func(flag string) bool {
		return runflag.All[nameOf(flag)].Role != runflag.Duty && !slices.Contains(public, flag)
	})
	given := joinValues(r.options.Flags)
	r.flags = append(args, given...)
	r.hasSecretRoot = r.value(runflag.Source) != cmp.Or(lastValue(append(public, given...), runflag.Source), r.public[runflag.Source.Env()])
}

func (r *Replay) expandedArgs(env map[string]string) (args []string) {
	for _, arg := range r.runner.args {
		args = append(args, expand(arg, env))
	}
	return args
}

// value returns the value of one of the runner's flags: from its arguments, or else from its CAPTF_ variable.
func (r *Replay) value(f runflag.Flag) string { return cmp.Or(lastValue(r.flags, f), r.env[f.Env()]) }

// Op returns the Job's operation.
func (r *Replay) Op() naming.Op { return naming.Op(r.value(runflag.Op)) }

func (r *Replay) destroys() bool {
	plansTo, _ := strconv.ParseBool(r.value(runflag.Destroy))
	return plansTo || r.Op() == naming.Destroy
}

func (r *Replay) stack() naming.Object {
	name := r.value(runflag.Stack)
	return naming.Object{Kind: naming.Cluster, Namespace: r.job.Namespace, Name: name, Cluster: name}
}

func (r *Replay) unset(f runflag.Flag) {
	r.flags = slices.DeleteFunc(r.flags, func(flag string) bool { return nameOf(flag) == f.Name })
	delete(r.env, f.Env())
}

// pinRoot replaces the Job's --root with the given git source, which names a fixed commit. It sets the flag's
// environment variable and not an argument, because the source may have come from a Secret and must not appear in the
// script.
func (r *Replay) pinRoot(root string) {
	r.unset(runflag.Source)
	r.env[runflag.Source.Env()], r.pinnedRoot = root, root
}

// repeats reports whether the replay gets the Job's flag with this name. It does not get a flag that only concerns the
// real run. Nor does it get an unknown flag, for which repeats adds a warning to r.Missing. The parameter spelling is
// the flag or its variable as the Job has it, for that warning.
func (r *Replay) repeats(name, spelling string) bool {
	flag, known := runflag.All[name]
	if !known { // an unknown flag might make the replay change something
		r.Missing = append(r.Missing, spelling+", which this version of captf does not know")
	}
	return known && flag.Role != runflag.Duty
}

// selectInputs returns the Job's flags that affect the content of a plan, and so are passed to the replay.
func (r *Replay) selectInputs() (inputs []string) {
	for _, flag := range r.flags {
		if r.repeats(nameOf(flag), "--"+nameOf(flag)) {
			inputs = append(inputs, flag)
		}
	}
	return inputs
}

// unexpandedInputs returns the flags of [Replay.selectInputs] for the spec of a debug pod. Each $(NAME) stays
// unexpanded, as in the Job, so that the manifest shows no value from a Secret.
func (r *Replay) unexpandedInputs() (inputs []string) {
	flags, spelled := joinSpelled(r.expandedArgs(r.env), r.runner.args)
	added := joinValues(r.options.Flags)
	if r.pinnedRoot != "" {
		// this overrides the Job's --root, since the last one counts
		added = append(added, runflag.Source.Arg(r.pinnedRoot))
	}
	for _, flag := range added {
		flags, spelled = append(flags, flag), append(spelled, strings.ReplaceAll(flag, "$", "$$"))
	}
	for i, flag := range flags {
		if name, _, _ := strings.Cut(spelled[i], "="); r.repeats(nameOf(flag), name) {
			inputs = append(inputs, spelled[i])
		}
	}
	if r.destroys() {
		inputs = append(inputs, runflag.Destroy.String())
	}
	return inputs
}

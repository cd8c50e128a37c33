package runner

import (
	"fmt"
	"io"
	"strings"

	"github.com/captf/captf-runner/runner/naming"
)

// dryRun prints the exact arguments of each step and the variables that would be dropped from the
// environment. It runs nothing.
func (r *run) dryRun() error {
	w := &strings.Builder{}
	// The real run would use another directory than this dry run.
	actual := newWorkspace(r.opts.Workdir)
	actual.root = actual.dir + strings.TrimPrefix(r.work.root, r.work.dir)
	fmt.Fprintf(w, "%s on %s, in %s\n", r.opts.Op, r.object(), actual.root)
	for _, args := range r.argvs(actual) {
		fmt.Fprintln(w, quoteArgs(append(r.rt.Command[:len(r.rt.Command):len(r.rt.Command)], args...)))
	}
	for _, path := range r.inputs.private {
		fmt.Fprintf(w, "every step reads %s\n", actual.dir+strings.TrimPrefix(path, r.work.dir))
	}
	printDropped(w, r.report.Env.Dropped)
	if _, err := io.WriteString(r.host.Out, w.String()); err != nil {
		return fmt.Errorf("print the steps: %w", err)
	}
	return nil
}

// argvs returns the arguments of the steps, as if every step had something to do.
func (r *run) argvs(work workspace) [][]string {
	a, planFile := r.args(), work.plan()
	all := [][]string{a.Init()}
	if r.opts.ForceUnlock != "" {
		all = append(all, a.ForceUnlock(r.opts.ForceUnlock))
	}
	planned := [][]string{a.Plan(planFile, true), a.Show(planFile)}
	switch r.opts.Op {
	case naming.Apply:
		if !r.opts.GuardDeletes && r.opts.ExpectPlan == "" {
			return append(all, a.Apply())
		}
		return append(append(all, planned...), a.ApplyPlan(planFile))
	case naming.Destroy:
		return append(all, a.Destroy())
	case naming.Refresh:
		return append(all, a.RefreshOnly())
	case naming.Drift:
		return append(all, a.RefreshOnly(), a.Plan(planFile, false), a.Show(planFile))
	case naming.Plan:
		return append(all, planned...)
	default:
		return append(all, a.StatePush(restoreFile(work), true), a.StateList())
	}
}

func printDropped(w io.Writer, names []string) {
	if len(names) == 0 {
		names = []string{"nothing"}
	}
	fmt.Fprintf(w, "dropped from the environment: %s\n", strings.Join(names, ", "))
}

// quoteArgs returns a command that can be pasted into a shell.
func quoteArgs(argv []string) string {
	quoted := make([]string, len(argv))
	for i, arg := range argv {
		quoted[i] = arg
		if arg == "" || strings.ContainsAny(arg, " \t\n\"'`$\\*?[]{}()<>|&;#~!") {
			quoted[i] = "'" + strings.ReplaceAll(arg, "'", `'\''`) + "'"
		}
	}
	return strings.Join(quoted, " ")
}

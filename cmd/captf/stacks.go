package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/captf/captf-runner/cmd/captf/internal/inventory"
	"github.com/captf/captf-runner/cmd/captf/internal/schedule"
	"github.com/captf/captf-runner/cmd/captf/internal/stackfile"
	"github.com/captf/captf-runner/internal/cli/cmdline"
	"github.com/captf/captf-runner/internal/text/shell"
	"github.com/captf/captf-runner/runner/naming"
)

// stackView is one row of captf stacks. A field is empty if the file does not set it.
type stackView struct {
	Name      string `json:"name"`
	Context   string `json:"context"`
	Namespace string `json:"namespace"`
	// Folder is the value of the stack's key "file", or else of "root" or "module".
	Folder string   `json:"folder"`
	Reads  []string `json:"reads"`
	// Change says why the stack counts as changed, with --changed.
	Change string `json:"change,omitempty"`
}

func (a *app) newStacksCommand() *cobra.Command {
	out, onlyChanged := &output{}, false
	c := &cobra.Command{
		Use: "stacks", Short: "List the stacks of " + stackfile.Name + ", each after those that it reads; only --changed asks a cluster",
		Args: exactArgs(0, "no argument"), ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(c *cobra.Command, _ []string) error {
			file, err := a.readStackFile(a.stackFile)
			if file == nil {
				return cmp.Or(err, cmdline.Usagef("there is no %s in this folder, or above it in its repository", stackfile.Name))
			}
			a.note("using " + file.Path)
			var views []stackView
			for _, s := range file.Stacks {
				views = append(views, stackView{
					Name: s.Name, Context: s.Value("context"), Namespace: s.Value("namespace"),
					Folder: cmp.Or(s.Value("file"), s.Value("root"), s.Value("module")), Reads: append([]string{}, s.Reads()...),
				})
			}
			if onlyChanged {
				views, err = a.changedAmong(c, file, views)
			}
			if err != nil {
				return err
			}
			return a.print(out, views, func() error { return a.stackTable(out, views, onlyChanged) })
		},
	}
	c.Flags().BoolVar(&onlyChanged, "changed", false, "list only the stacks that have changed since their last apply")
	out.listFlags(c)
	return c
}

func (a *app) stackTable(out *output, views []stackView, withChange bool) error {
	heading := []string{"STACK", "CONTEXT", "NAMESPACE", "FOLDER", "READS"}
	if withChange {
		heading = append(heading, "CHANGE")
	}
	var rows [][]string
	for _, v := range views {
		rows = append(rows, []string{v.Name, v.Context, v.Namespace, v.Folder, strings.Join(v.Reads, ","), v.Change}[:len(heading)])
	}
	return a.list(out, heading, rows, "no stack has changed")
}

// changedAmong returns the views of the stacks that launch plan --changed would plan. views has all stacks of the file.
func (a *app) changedAmong(c *cobra.Command, file *stackfile.File, views []stackView) ([]stackView, error) {
	ch := &choice{op: naming.Plan, file: file, onlyChanged: true, concurrency: defaultConcurrency}
	if err := cmp.Or(ch.takeNames(nil, false), ch.takeFlags(c, a.args, false)); err != nil {
		return nil, err
	}
	ch.flags = ch.global
	signals := make(chan os.Signal, 1)
	defer context.AfterFunc(c.Context(), func() { signals <- os.Interrupt })()
	b := a.newBatch(ch)
	b.run(c.Context(), signals, func(_ context.Context, t task) event { return t.reaches(schedule.Done, row{Detail: t.change}) })
	if b.exitCode() != cmdline.ExitOK {
		return nil, errors.New("it is not known which stacks have changed")
	}
	for i, r := range b.rows {
		views[i].Change = r.Detail
	}
	return slices.DeleteFunc(views, func(v stackView) bool { return v.Change == "" }), nil
}

// statusOfFile prints the status of each stack of a file, and then of the live stacks in its namespaces that it does not
// list. A target that cannot be read fails the command, but hides no other.
func (a *app) statusOfFile(ctx context.Context, file *stackfile.File, out *output) error {
	a.note("using " + file.Path)
	a.file, a.typed = file, a.programs().captf
	byName := map[string]statusView{}
	var unlisted []statusView
	sites, failures := a.sitesOf(file)
	for _, s := range sites {
		others, err := s.addStatus(ctx, byName)
		if err != nil {
			failures = append(failures, fmt.Errorf("%s: %w", cmp.Or(strings.Join(s.names, ", "), "namespace "+s.namespace), err))
		}
		unlisted = append(unlisted, others...)
	}
	var views []statusView
	for _, s := range file.Stacks {
		if v, isRead := byName[s.Name]; isRead {
			views = append(views, v)
		}
	}
	views = append(views, unlisted...)
	if len(views) == 0 {
		return errors.Join(failures...)
	}
	return errors.Join(append(failures, a.print(out, views, func() error { return a.statusTable(out, views, true) }))...)
}

// site is a namespace of a cluster, with the names of the stacks that a file has there.
type site struct {
	*cluster
	names []string
}

// sitesOf returns the namespaces of a file's stacks, and the one that its defaults name. Two targets of the file may be
// the same site, since the kubeconfig fills in what a target leaves out.
func (a *app) sitesOf(file *stackfile.File) (sites []*site, failures []error) {
	var targets []stackfile.KubeTarget
	names := map[stackfile.KubeTarget][]string{}
	for _, s := range file.Stacks {
		at := s.KubeTarget()
		if names[at] == nil {
			targets = append(targets, at)
		}
		names[at] = append(names[at], s.Name)
	}
	if at := file.Unlisted.KubeTarget(); at.Namespace != "" && names[at] == nil {
		targets = append(targets, at)
	}
	byAddress := map[string]*site{}
	for _, at := range targets {
		cl, err := a.connectTo(at)
		if err != nil {
			failures = append(failures, fmt.Errorf("%s: %w", cmp.Or(strings.Join(names[at], ", "), "defaults"), err))
			continue
		}
		address := cl.client.CoreV1().RESTClient().Get().Namespace(cl.namespace).URL().String()
		if byAddress[address] == nil {
			byAddress[address] = &site{cluster: cl}
			sites = append(sites, byAddress[address])
		}
		byAddress[address].names = append(byAddress[address].names, names[at]...)
	}
	return sites, failures
}

func (a *app) connectTo(at stackfile.KubeTarget) (*cluster, error) {
	flags, there := *a.flags, *a
	flags.overrides.CurrentContext = cmp.Or(flags.overrides.CurrentContext, at.Context)
	flags.overrides.Context.Namespace = at.Namespace
	there.flags = &flags
	cl, err := there.connect()
	if err == nil && a.flags.overrides.CurrentContext == "" && at.Context != "" {
		cl.captf += " --context=" + shell.Quote(at.Context)
	}
	return cl, err
}

// addStatus adds the rows of the site's listed stacks to byName, also for those that were never launched. It returns the
// rows of its other stacks that have a state.
func (s *site) addStatus(ctx context.Context, byName map[string]statusView) (unlisted []statusView, _ error) {
	stacks, err := s.inventory().Stacks(ctx)
	if err != nil {
		return nil, err
	}
	isListed := func(o naming.Object) bool { return slices.Contains(s.names, o.Name) }
	stacks = slices.DeleteFunc(stacks, func(stack *inventory.Stack) bool { return !isListed(stack.Object) && len(stack.Chunks) == 0 })
	views, err := s.statusOf(ctx, stacks...)
	if err != nil {
		return nil, err
	}
	for _, name := range s.names {
		o := naming.Object{Kind: naming.Cluster, Namespace: s.namespace, Name: name}
		byName[name] = statusView{object: o, Object: inventory.Name(o), Namespace: o.Namespace, Suffix: naming.Suffix(o)}
	}
	for _, v := range views {
		v.Unlisted = !isListed(v.object)
		if v.Unlisted {
			unlisted = append(unlisted, v)
		} else {
			byName[v.object.Name] = v
		}
	}
	return unlisted, nil
}

package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/captf/captf-runner/cmd/captf/internal/doctor"
	"github.com/captf/captf-runner/cmd/captf/internal/inventory"
	"github.com/captf/captf-runner/cmd/captf/internal/stackfile"
	"github.com/captf/captf-runner/internal/cli/cmdline"
	"github.com/captf/captf-runner/internal/state/trust"
	"github.com/captf/captf-runner/internal/text/plural"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
	"github.com/captf/captf-runner/runner/state/chunks"
)

func (a *app) newStateCommand() *cobra.Command {
	return a.group("state", "List, show, copy and compare states",
		a.newStateListCommand(), a.newStateShowCommand(), a.newStatePullCommand(), a.newStatePushCommand(), a.newStateForgetCommand(), a.newStatePurgeCommand(),
		a.newStateExplainCommand(), a.newStateDiffCommand(),
		a.newBackupCommand(), a.newCopiesCommand("backups", "List the copies that a state can be restored from", nil),
		a.newRescueCommand(), a.newRecoverCommand())
}

// stateView is how a state is printed. It contains no values of the state.
type stateView struct {
	Object    string `json:"object"`
	Namespace string `json:"namespace"`
	Cluster   string `json:"cluster,omitempty"`
	Suffix    string `json:"suffix"`
	// Readable, Reason and Message are those of the condition StateReadable.
	Readable string `json:"readable"` // True, False or Unknown
	Reason   string `json:"reason"`
	Message  string `json:"message,omitempty"`

	Next string `json:"next,omitempty"` // what to do if the state cannot be read

	Summary *summaryView `json:"state,omitempty"` // nil if the state cannot be read

	seen               doctor.State
	name, shownCluster string
}

// usable reports whether captf state show exits with 0: the state is readable, or OpenTofu has encrypted it.
func (v stateView) usable() bool {
	return v.Readable == "True" || v.Reason == string(state.Encrypted)
}

type summaryView struct {
	Serial         uint64       `json:"serial"`
	Lineage        string       `json:"lineage"`
	ToolVersion    string       `json:"toolVersion,omitempty"`
	Encrypted      bool         `json:"encrypted,omitempty"`
	Resources      *int         `json:"resources,omitempty"` // nil if the state is encrypted, since it cannot be known
	Outputs        []outputView `json:"outputs,omitempty"`
	Chunks         int          `json:"chunks"`
	Bytes          int64        `json:"bytes"`
	CompressedSize int64        `json:"compressedBytes"`
	InputsHash     string       `json:"inputsHash,omitempty"`
}

type outputView struct {
	Name      string `json:"name"`
	Type      string `json:"type"`
	Sensitive bool   `json:"sensitive"`
}

// readState reads a stack's state, and checks it in the way of a controller that knows of no Job. The parameter unknown
// is the error from looking up the stack's Cluster API cluster, or nil. A problem with the state itself goes into the
// view, and only other errors are returned.
func (cl *cluster) readState(ctx context.Context, o naming.Object, unknown error) (stateView, error) {
	v := stateView{
		Object: inventory.Name(o), Namespace: o.Namespace, Cluster: o.Cluster, Suffix: naming.Suffix(o),
		name: cl.name(o), shownCluster: shownCluster(o),
	}
	set, err := cl.chunks().Gather(ctx, o)
	if err != nil {
		return v, err
	}
	read := trust.Read(set, false, checkLabels(set, unknown))
	if v.seen.State, err = read.Compare(ctx, cl.copies(), o); err != nil {
		return v, err
	}
	v.Next, v.seen.Cure = cl.nextForState(ctx, set, v.seen.Err)
	v.seen.Next = v.Next
	v.setReading(read.Summary, read.Encrypted, v.seen.Err)
	return v, nil
}

func (v *stateView) setReading(sum *state.Summary, encrypted bool, err error) {
	condition := state.Readable(err)
	v.Readable, v.Reason, v.Message = condition.Status, condition.Reason, condition.Message
	if sum != nil {
		v.Summary = viewSummary(sum, encrypted)
	}
}

// checkLabels returns an error if Jobs would not find the state by its labels. The parameter unknown is the error from
// looking up the stack's Cluster API cluster, or nil. If that error says that the labels name several clusters, some
// labels are certainly wrong. After any other error of the lookup, the labels cannot be checked, and checkLabels
// returns nil.
func checkLabels(set *chunks.Set, unknown error) error {
	switch {
	case unknown == nil:
		return set.CheckLabels()
	case errors.Is(unknown, inventory.ErrClusters):
		return &state.Error{Reason: state.Mislabelled, Err: unknown}
	}
	return nil
}

// nextForState returns the advice for a state that cannot be read. The result cure is true if following the advice
// repairs the state.
func (cl *cluster) nextForState(ctx context.Context, set *chunks.Set, err error) (next string, cure bool) {
	o := set.Object
	doctor := fmt.Sprintf("%s doctor %s -n %s", cl.captf, cl.name(o), o.Namespace)
	switch reason := state.ReasonOf(err); {
	case reason == "", reason == state.Encrypted, reason == state.Elsewhere:
		return "", false
	case errors.Is(err, inventory.ErrClusters):
		return doctor + " --cluster-name NAME", true
	case reason == state.Mislabelled:
		return cl.relabel(ctx, set, doctor), true
	case reason == state.NotFound && cl.listing:
		return "", false
	case reason == state.NotFound:
		return cl.hint(ctx, o), false
	}
	if stranger := strangerOf(o, err); stranger != "" {
		return fmt.Sprintf("%s label secret -n %s %s %s-", cl.kubectl, o.Namespace, stranger, naming.LabelStateSuffix), true
	}
	if surplus := set.Source(false).Surplus(); len(surplus) > 0 && errors.Is(err, state.Inconsistent) {
		return fmt.Sprintf("the state is complete without the surplus chunks: %s delete secret -n %s %s", cl.kubectl, o.Namespace, strings.Join(surplus, " ")), true
	}
	return doctor, false
}

// strangerOf returns the name of the Secret that err is about, if that Secret has the labels of the stack's state but
// is not named like one of its chunks. Otherwise it returns "".
func strangerOf(o naming.Object, err error) string {
	e := (*state.Error)(nil)
	if !errors.As(err, &e) || e.Reason != state.Inconsistent || e.Secret == "" {
		return ""
	}
	if _, chunk := naming.StatePart(naming.Suffix(o), e.Secret); chunk {
		return ""
	}
	return e.Secret
}

// relabel returns a kubectl command that gives all Secrets of a state the labels that Terraform's backend looks for. If
// the stack's Cluster API cluster is no longer known, it returns the doctor's command with --cluster-name instead,
// because an empty cluster label would hide the state for good.
func (cl *cluster) relabel(ctx context.Context, set *chunks.Set, doctor string) string {
	wrong, err := set.Mislabelled()
	if err != nil {
		return "" // cannot fail: Gather has validated the object
	}
	var words []string
	labels := map[string]string{}
	for _, m := range wrong {
		words = append(words, m.Secret)
		maps.Copy(labels, m.Want)
	}
	if name, lost := labels[naming.LabelCluster]; lost && name == "" && !cl.outside(ctx, set.Object) {
		return doctor + " --cluster-name NAME"
	}
	for _, key := range slices.Sorted(maps.Keys(labels)) {
		words = append(words, key+"="+labels[key])
	}
	return fmt.Sprintf("%s label secret --overwrite -n %s %s", cl.kubectl, set.Object.Namespace, strings.Join(words, " "))
}

// outside reports whether the labels say that a stack belongs to no Cluster API cluster.
func (cl *cluster) outside(ctx context.Context, o naming.Object) bool {
	name, named, err := cl.inventory().Cluster(ctx, o)
	return err == nil && named && name == ""
}

func viewSummary(sum *state.Summary, encrypted bool) *summaryView {
	v := &summaryView{
		Serial: sum.Serial, Lineage: sum.Lineage, ToolVersion: sum.TerraformVersion, Encrypted: encrypted,
		Chunks: sum.Chunks, Bytes: sum.Size, CompressedSize: sum.CompressedSize, InputsHash: sum.InputsHash,
	}
	if !encrypted {
		v.Resources = &sum.Resources
	}
	for _, name := range slices.Sorted(maps.Keys(sum.Outputs)) {
		o := sum.Outputs[name]
		v.Outputs = append(v.Outputs, outputView{name, string(o.Type), o.Sensitive})
	}
	return v
}

func (a *app) newStateShowCommand() *cobra.Command {
	which, out := &objectFlags{}, &output{}
	c := &cobra.Command{
		Use: "show STACK", Short: "Show whether a state can be read, its serial, lineage and sizes",
		Annotations: stackfile.Reads.Annotations(),
		Long: `Show whether a state can be read, its serial, lineage and sizes. The exit code is 1 if it cannot be read or does not
exist, and 0 if OpenTofu encrypted it.`,
		Args: which.args, ValidArgsFunction: a.completeObject,
		RunE: func(c *cobra.Command, args []string) error {
			v, err := a.showState(c.Context(), which, args)
			if err != nil {
				return err
			}
			if err := a.print(out, v, func() error { return a.fields(v.rows()) }); err != nil || v.usable() {
				return err
			}
			return cmdline.ErrReported
		},
	}
	which.flags(c)
	out.flags(c)
	return c
}

func (a *app) showState(ctx context.Context, which *objectFlags, args []string) (stateView, error) {
	cl, o, err := a.object(ctx, which, args)
	if bare, isBare := errors.AsType[bareState](err); isBare {
		return bare.view(ctx)
	}
	if err != nil {
		return stateView{}, err
	}
	o, unknown := cl.withCluster(ctx, o)
	if unknown != nil && !errors.Is(unknown, inventory.ErrClusters) {
		return stateView{}, unknown
	}
	return cl.readState(ctx, o, unknown)
}

func (v stateView) rows() [][]string {
	rows := [][]string{
		{"stack", v.name}, {"secret", v.Namespace + "/" + naming.StateSecret(v.Suffix, 0)},
		{"readable", strings.TrimSpace(v.Readable + " " + v.Reason)},
	}
	if v.shownCluster != "" {
		rows = slices.Insert(rows, 1, []string{"cluster", v.shownCluster})
	}
	if v.Message != "" {
		rows = append(rows, []string{"why", v.Message})
	}
	if v.Next != "" {
		rows = append(rows, []string{"do", v.Next})
	}
	s := v.Summary
	if s == nil {
		return rows
	}
	rows = append(rows, []string{"serial", strconv.FormatUint(s.Serial, 10)}, []string{"lineage", s.Lineage}, []string{"written by", s.ToolVersion})
	if s.Resources != nil {
		rows = append(rows, []string{"resources", strconv.Itoa(*s.Resources)}, []string{"outputs", outputNames(s.Outputs)})
	}
	hash := s.InputsHash
	if hash == launch.PartialInputs {
		hash = "none: only a controller's complete apply records one"
	}
	return append(rows, []string{"bytes", fmt.Sprintf("%d, compressed %d, in %d", s.Bytes, s.CompressedSize, s.Chunks) + plural.Of(" Secret", s.Chunks)},
		[]string{"inputs hash", hash})
}

func outputNames(outputs []outputView) string {
	var names []string
	for _, o := range outputs {
		name := o.Name
		if o.Sensitive {
			name += " (sensitive)"
		}
		names = append(names, name)
	}
	return strings.Join(names, ", ")
}

func (a *app) newStatePullCommand() *cobra.Command {
	flags := &sourceFlags{}
	c := &cobra.Command{
		Use: "pull STACK[@COPY]", Short: "Print a state, or a copy of it, as the runtime wrote it",
		Annotations: stackfile.Reads.Annotations(),
		Long: `Print a state as the runtime wrote it, decompressed, with all its secrets. COPY is the serial or the name of a
backup or rescue set, as listed by state backups.`,
		Args: flags.args, ValidArgsFunction: a.completeObject,
		RunE: func(c *cobra.Command, args []string) error {
			doc, err := a.openObject(c.Context(), flags, args)
			if err != nil {
				return err
			}
			defer doc.Close()
			if _, err := io.Copy(a.streams.Out, doc); err != nil {
				return fmt.Errorf("the output is incomplete: %w", err)
			}
			return nil
		},
	}
	flags.flags(c)
	return c
}

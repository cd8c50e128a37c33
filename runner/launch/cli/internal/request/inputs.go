package request

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/cli/cmdline"
	"github.com/captf/captf-runner/internal/options/gitsource"
	"github.com/captf/captf-runner/internal/options/passenv"
	"github.com/captf/captf-runner/internal/options/runflag"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/root"
	"github.com/captf/captf-runner/runner/state"
)

var (
	errNoImage    = cmdline.Usagef("--image is missing, and no apply is recorded to take it from: give the image, and the root and variables too")
	errOwnOutputs = cmdline.Usagef("--output-name is for --module: a root declares its own outputs")
)

// inputs say what a Job runs: first as the command line gives it, and then with the defaults.
type inputs struct {
	launch.Template
	// root has the files of -f, and of a kept root. It is nil for Template.Root in the image or in
	// git, and for a root that is yet to be rendered.
	root map[string][]byte
	// folder is the upload of -f, or nil. Packing it sets root and Template.Root.
	folder *upload
	// call has the outputs of a root that only calls the module.
	call launch.Root
	// variables has a file for each variable, in the order of Template.VarFiles.
	variables map[string][]byte
	shell     shellVariables
	cliConfig []byte
	// namesSpot is true if the command line has --spot, also with the value false.
	namesSpot bool
	// usesRecord is false if nothing may be taken from the last apply.
	usesRecord bool
	// backend is the block by which the folder of -f keeps its state elsewhere, if any.
	backend *root.Backend
}

// calls reports whether the root is rendered here, and only calls the module.
func (in inputs) calls() bool {
	if in.folder != nil && in.root == nil {
		return false
	}
	//lint:ignore SA1019 captf must judge by the launcher's own rule
	_, rendered := launch.RenderedRoot(in.root)
	return in.Root == "" && (in.root == nil || rendered)
}

func (in inputs) namesRoot() bool {
	return in.folder != nil || in.root != nil || in.Root != "" || in.Module != ""
}

func (in inputs) namesOutputs() bool { return len(in.call.Outputs)+len(in.call.SensitiveOutputs) > 0 }

// recorded returns the inputs of an apply.
func recorded(r *launch.Record) inputs {
	in := inputs{root: maps.Clone(r.Files), variables: map[string][]byte{}, cliConfig: r.Files[r.CLIConfig], Template: launch.Template{
		Image: r.Image, RunnerImage: r.RunnerImage, Runtime: r.Runtime, PullPolicy: r.PullPolicy, PullSecrets: r.PullSecrets,
		Root: r.Root, Module: r.Module, VarFiles: r.VarFiles, Vars: r.Vars, CLIConfig: r.CLIConfig,
	}}
	for _, file := range r.VarFiles {
		in.variables[file] = r.Files[file]
		delete(in.root, file)
	}
	delete(in.root, r.CLIConfig)
	if in.calls() {
		//lint:ignore SA1019 captf must judge by the launcher's own rule
		in.call, _ = launch.RenderedRoot(in.root)
		in.call.Declared = slices.DeleteFunc(in.call.Declared, func(name string) bool { return slices.Contains(r.Omitted, name) })
	}
	return in
}

// withDefaults returns the inputs with what they leave out taken from the last apply, which may be nil.
// An operation that maintains what was applied takes everything, and a plan or an apply only the image,
// the outputs, the credentials and the settings. The notes say what was taken, and what could not be.
func (in inputs) withDefaults(record *launch.Record, d launch.Desired) (_ inputs, notes []string, err error) {
	if record == nil {
		return in.withShell(nil)
	}
	last := recorded(record)
	taken := []string{}
	if record.Killed && in.namesModuleImage(last) {
		d.UseApplied = false // a recovery then has only the variables that it is given
	}
	given := in.variableNames() // before a remembered --pass-env adds to them
	access, err := in.takeAccess(record.Access, d)
	if err := cmp.Or(in.checkRoot(record, last, d), err, in.checkOmitted(record, d)); err != nil {
		return in, nil, err
	}
	if in.Image == "" {
		in.takeImage(last)
		taken = append(taken, "image "+in.Image)
	}
	if d.Maintains() && !in.namesRoot() {
		in.root = last.root
		in.Root = last.Root
		in.Module = last.Module
		onlyJobSeesRoot := last.Root != "" && len(last.root) == 0
		in.OwnBackend = in.OwnBackend || onlyJobSeesRoot
		in.call.Source = last.call.Source
		taken = append(taken, "root")
	}
	if in.calls() && !in.namesOutputs() && last.namesOutputs() {
		in.call.Outputs = last.call.Outputs
		in.call.SensitiveOutputs = last.call.SensitiveOutputs
		taken = append(taken, "outputs")
	}
	if d.Maintains() && in.takeVariables(last, given) {
		taken = append(taken, "variables")
	}
	if d.Maintains() && len(record.Providers) > 0 {
		in.Providers = record.Providers
		taken = append(taken, "provider versions")
	}
	taken = append(taken, access...)
	var repeated *launch.Record
	if d.Maintains() {
		repeated = record
	}
	in, notes, err = in.withShell(repeated)
	if err != nil {
		return in, nil, err
	}
	if err := in.checkEphemeral(record, d); err != nil {
		return in, nil, err
	}
	warning := in.accessWarning(record.Access)
	if warning != "" {
		notes = append(notes, warning)
	}
	if len(taken) > 0 {
		notes = append(notes, "as in "+applyOf(record)+": "+strings.Join(taken, ", "))
	}
	lacking := in.lacking(slices.Concat(last.variableNames(), record.Omitted))
	if len(lacking) > 0 {
		notes = append(notes, "warning: the last apply had a value for "+strings.Join(lacking, ", ")+", which this run does not repeat: use --var, --var-file or --pass-env if it still holds")
	}
	return in, notes, nil
}

// nameIt ends the refusals of a run whose root would be a guess.
const nameIt = ": name the root with -f, --root or --module"

// checkRoot returns an error if the command line names no root, and the default would be a guess.
func (in inputs) checkRoot(record *launch.Record, last inputs, d launch.Desired) error {
	if in.namesRoot() {
		return nil
	}
	if d.Maintains() {
		return in.checkRecordedRoot(record, last, d)
	}
	hadOwnModule := last.Module != ""
	hadOwnRoot := !last.calls()
	if hadOwnModule || (hadOwnRoot && in.Image == "") {
		return cmdline.Usagef("the last apply had a root or module of its own, which a plan or an apply does not take over" + nameIt)
	}
	return nil
}

// checkRecordedRoot returns an error if the root of the last apply does not suit a run that would take it over.
func (in inputs) checkRecordedRoot(record *launch.Record, last inputs, d launch.Desired) error {
	if in.namesOutputs() && !last.calls() {
		return errOwnOutputs
	}
	commitIsUnknown := gitsource.Is(last.Root) && !gitsource.Pinned(last.Root)
	if commitIsUnknown {
		return cmdline.Usagef("the commit of %s is not known"+nameIt, applyOf(record))
	}
	if in.namesModuleImage(last) {
		return nil
	}
	destroys := d.Op == naming.Destroy || (d.Scope != nil && d.Scope.Destroy)
	needsEveryResource := destroys || d.Op == naming.Recover
	if record.Killed && needsEveryResource {
		return cmdline.Usagef("an apply was killed or has failed, and its root is not recorded: repeat its --image and variables, and name its root with -f, --root or --module")
	}
	if record.Diverged && destroys {
		return cmdline.Usagef("an apply with --target had another root than the recorded one, which may not protect all of its resources" + nameIt)
	}
	return nil
}

// namesModuleImage reports whether --image stands for the configuration, because the root only calls the image's module.
func (in inputs) namesModuleImage(last inputs) bool { return in.Image != "" && last.calls() }

// applyOf returns what messages call the apply of a record.
func applyOf(record *launch.Record) string {
	if record.Unfinished {
		return "the unfinished apply"
	}
	return "the last apply"
}

// checkEphemeral returns an error if an ephemeral variable of an unfinished apply would fall back to its default.
// A root that the command line names may no longer declare the variable.
func (in inputs) checkEphemeral(record *launch.Record, d launch.Desired) error {
	lacking := in.lacking(record.Ephemeral)
	if in.folder != nil {
		lacking = slices.DeleteFunc(lacking, func(name string) bool {
			_, declared := in.folder.module.Variables[name]
			return !declared
		})
	}
	if len(lacking) == 0 || !record.Unfinished || !d.Maintains() || d.Op == naming.Restore {
		return nil
	}
	return cmdline.Usagef("the unfinished apply had a value for %s, which is ephemeral and so is not recorded: give it again with --var or --pass-env",
		strings.Join(lacking, ", "))
}

// checkOmitted returns an error if a variable of the last apply would fall back to its default, which may
// stand for another region or account.
func (in inputs) checkOmitted(record *launch.Record, d launch.Desired) error {
	lacking := slices.DeleteFunc(in.lacking(record.Omitted), func(name string) bool { return slices.Contains(record.Ephemeral, name) })
	if len(lacking) == 0 || !d.Maintains() || d.Op == naming.Restore {
		return nil
	}
	return cmdline.Usagef("%s had a value for %s that is not recorded: give it again with --pass-env or --var, or "+withoutRecord,
		applyOf(record), strings.Join(lacking, ", "))
}

func (in *inputs) takeImage(last inputs) {
	in.Image = last.Image
	in.RunnerImage = cmp.Or(in.RunnerImage, last.RunnerImage)
	in.Runtime = cmp.Or(in.Runtime, last.Runtime)
	in.PullPolicy = cmp.Or(in.PullPolicy, last.PullPolicy)
	if len(in.PullSecrets) == 0 {
		in.PullSecrets = last.PullSecrets
	}
}

// takeVariables puts the last apply's variables below the given ones, and reports whether there were any.
func (in *inputs) takeVariables(last inputs, given []string) bool {
	kept := slices.DeleteFunc(slices.Clone(last.VarFiles), func(file string) bool {
		name, single := runflag.VariableOf(file)
		return single && slices.Contains(given, name)
	})
	variables := map[string][]byte{}
	for _, file := range kept {
		variables[file] = last.variables[file]
	}
	maps.Copy(variables, in.variables)
	in.variables = variables
	in.VarFiles = append(kept, in.VarFiles...)
	in.Vars = slices.DeleteFunc(slices.Clone(last.Vars), func(pair string) bool { // these would override the files
		name, _, _ := strings.Cut(pair, "=")
		return slices.Contains(given, name)
	})
	if in.root != nil || in.folder != nil { // a rendered root that was kept may have values of its own
		in.call.Declared = last.call.Declared
	}
	if in.CLIConfig == "" { // only a controller keeps one
		in.CLIConfig = last.CLIConfig
		in.cliConfig = last.cliConfig
	}
	return len(kept)+len(in.Vars) > 0
}

// variableNames returns the variables that have a file of their own, or come from the environment.
func (in inputs) variableNames() []string {
	return append(in.fileVariables(), passenv.Variables(in.PassEnv)...)
}

// fileVariables returns the variables that have a file of their own.
func (in inputs) fileVariables() (names []string) {
	for _, file := range in.VarFiles {
		name, single := runflag.VariableOf(file)
		if single {
			names = append(names, name)
		}
	}
	return names
}

// lacking returns the variables that have no value.
func (in inputs) lacking(variables []string) []string {
	given := in.variableNames()
	return slices.DeleteFunc(slices.Clone(variables), func(name string) bool {
		return slices.ContainsFunc(given, func(pattern string) bool { return passenv.Match(pattern, name) })
	})
}

// keepingOutputs names the outputs of a state that has no record, so that a run does not replace them.
func (in inputs) keepingOutputs(now *state.Summary) inputs {
	if now == nil || !in.calls() || in.namesOutputs() {
		return in
	}
	for _, name := range slices.Sorted(maps.Keys(now.Outputs)) {
		output := now.Outputs[name]
		switch {
		case output.Sensitive && name == naming.ModuleOutput:
		case output.Sensitive:
			in.call.SensitiveOutputs = append(in.call.SensitiveOutputs, name)
		default:
			in.call.Outputs = append(in.call.Outputs, name)
		}
	}
	return in
}

// job returns the template and the files of the Job.
func (in inputs) job() (launch.Template, map[string][]byte, error) {
	files := map[string][]byte{}
	maps.Copy(files, in.root)
	for name, content := range in.variables {
		if _, taken := files[name]; taken {
			return in.Template, nil, cmdline.Usagef("-f: the name %s is needed for a --var or --var-file: rename the file", name)
		}
		files[name] = content
	}
	if in.CLIConfig != "" {
		files[in.CLIConfig] = in.cliConfig
	}
	// Without any of the user's content, the Job's own root may as well stay for captf debug.
	in.KeepRoot = in.KeepRoot || (in.KeepApplied && len(files) == 0)
	in.RunnerImage = cmp.Or(in.RunnerImage, in.Image)
	if !in.calls() {
		return in.Template, files, nil
	}
	if err := checkPassedByName(in.PassEnv); err != nil {
		return in.Template, nil, err
	}
	in.call.Outputs = slices.DeleteFunc(slices.Clone(in.call.Outputs), func(name string) bool { return name == "" }) // it only overrides the default
	in.call.Source = cmp.Or(in.Module, in.call.Source)
	in.call.Declared = slices.Concat(in.call.Declared, in.variableNames())
	rendered, err := in.call.Files()
	maps.Copy(files, rendered)
	return in.Template, files, err
}

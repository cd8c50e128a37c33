package request

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/cli/cmdline"
	"github.com/captf/captf-runner/internal/files/root"
	"github.com/captf/captf-runner/internal/options/gitsource"
	"github.com/captf/captf-runner/internal/options/passenv"
	"github.com/captf/captf-runner/internal/options/runflag"
	"github.com/captf/captf-runner/internal/stored/provenance"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
)

var (
	errNoImage    = cmdline.Usagef("--image is missing, and no apply is recorded to take it from: give the image, and the root and variables too")
	errOwnOutputs = cmdline.Usagef("--output-name is for --module: a root declares its own outputs")
)

// inputs holds what a Job runs: the image, the root module, the variables and the settings. It starts with what the
// command line gives, and [inputs.withDefaults] adds the rest from the last apply.
type inputs struct {
	launch.Template
	// root has the files of the root module, from -f or from the record of the last apply. It is nil if the root module
	// is in the image or in git, or is yet to be generated.
	root map[string][]byte
	// folder is the upload of -f, or nil. Packing it sets root and Template.Root.
	folder *upload
	// call describes the root module that is generated if the user gives none. It only calls the module in the image,
	// and passes on its outputs.
	call launch.Root
	// variables has a file for each variable, in the order of Template.VarFiles.
	variables map[string][]byte
	// variableSources describes the files of --var-file, from which some of them come.
	variableSources []provenance.File
	readings        []provenance.Reading // the outputs that a listed stack has read with --var-from
	shell           shellVariables
	cliConfig       []byte
	recordedDigest  string // see [inputs.digest]
	// namesSpot is true if the command line has --spot, also with the value false.
	namesSpot bool
	// addsBackendConfig is true if a typed --backend-config adds to the recorded values instead of replacing them, as it
	// would add to those of the stack file.
	addsBackendConfig bool
	// dropsPolicy is true with --policy=none. remembersPolicy is true if Template.Policy is that of the last apply.
	dropsPolicy, remembersPolicy bool
	hadPolicy                    bool // the last apply has recorded a policy
	// usesRecord is false with --keep-root=false. Nothing is then taken from the record of the last apply.
	usesRecord bool
	// backend is the backend block in the folder of -f. It is nil if there is none, or if its type is kubernetes.
	backend *root.Backend
}

// calls reports whether the Job runs a generated root module, which only calls the module in the image, rather than a
// root module of the user.
func (in inputs) calls() bool {
	if in.folder != nil && in.root == nil {
		return false
	}
	_, rendered := launch.RenderedRoot(in.root)
	return in.Root == "" && (in.root == nil || rendered)
}

func (in inputs) namesRoot() bool {
	return in.folder != nil || in.root != nil || in.Root != "" || in.Module != ""
}

func (in inputs) namesOutputs() bool { return len(in.call.Outputs)+len(in.call.SensitiveOutputs) > 0 }

// recorded converts the record of an earlier apply to the inputs that this apply had.
func recorded(r *launch.Record) inputs {
	in := inputs{root: maps.Clone(r.Files), variables: map[string][]byte{}, cliConfig: r.Files[r.CLIConfig],
		Image: r.Image, RunnerImage: r.RunnerImage, Runtime: r.Runtime, PullPolicy: r.PullPolicy, PullSecrets: r.PullSecrets,
		Root: r.Root, Module: r.Module, VarFiles: r.VarFiles, Vars: r.Vars, CLIConfig: r.CLIConfig}
	for _, file := range r.VarFiles {
		in.variables[file] = r.Files[file]
		delete(in.root, file)
	}
	delete(in.root, r.CLIConfig)
	delete(in.root, provenance.DigestFile) // it stays among the files if an older launcher has written the record
	if in.calls() {
		in.call, _ = launch.RenderedRoot(in.root)
		in.call.Declared = slices.DeleteFunc(in.call.Declared, func(name string) bool { return slices.Contains(r.Omitted, name) })
	}
	return in
}

// repeats reports whether a run takes the root module and the variables of the last apply.
func repeats(d launch.Desired) bool { return d.Maintains() || d.UseApplied }

// withDefaults fills in what the command line leaves out from record, the record of the last apply, which may be nil.
// An operation on what was applied, such as a drift check or a destroy, takes everything. Without --recorded, a plan or
// an apply takes only the image, the outputs, the credentials and the settings. The notes tell the user what was taken,
// and what could not be.
func (in inputs) withDefaults(record *launch.Record, d launch.Desired) (_ inputs, notes []string, err error) {
	if d.Reapplies() && (record == nil || record.Killed || record.Diverged) {
		return in, nil, cmdline.Usagef("--recorded: what the last apply had is not recorded, as after --target with other inputs: give the root and the variables instead")
	}
	var taken []string
	if in.remembersPolicy {
		taken = append(taken, "--policy "+in.Policy)
	}
	if record == nil {
		in, notes, err = in.withShell(nil)
		if in.remembersPolicy {
			notes = append(notes, "as in an earlier apply: "+taken[0])
		}
		return in, notes, err
	}
	last := recorded(record)
	if record.Killed && in.namesModuleImage(last) {
		// The killed apply had other inputs than the recorded ones, so a recovery gets only the variables of its
		// command line.
		d.UseApplied = false
	}
	given := in.variableNames() // call this before takeAccess adds the --pass-env of the last apply
	access, err := in.takeAccess(record.Access, d)
	if err := cmp.Or(in.checkRoot(record, last, d), err, in.checkOmitted(record, d)); err != nil {
		return in, nil, err
	}
	if in.Image == "" {
		in.takeImage(last)
		taken = append(taken, "image "+in.Image)
	}
	if repeats(d) && !in.namesRoot() {
		in.root = last.root
		in.Root = last.Root
		in.Module = last.Module
		in.Folder, in.PinnedFrom = record.Folder, record.PinnedFrom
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
	if repeats(d) && in.takeVariables(last, given) {
		taken = append(taken, "variables")
	}
	if repeats(d) && len(record.Providers) > 0 {
		in.Providers = record.Providers
		taken = append(taken, "provider versions")
	}
	taken = append(taken, access...)
	var repeated *launch.Record
	if repeats(d) {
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

// nameIt is the advice at the end of each error which says that the run's root module cannot be inferred.
const nameIt = ": name the root with -f, --root or --module"

// checkRoot returns an error if the command line names no root module, and it is not certain which one the user means.
func (in inputs) checkRoot(record *launch.Record, last inputs, d launch.Desired) error {
	if in.namesRoot() {
		return nil
	}
	if repeats(d) {
		return in.checkRecordedRoot(record, last, d)
	}
	hadOwnModule := last.Module != ""
	hadOwnRoot := !last.calls()
	if hadOwnModule || (hadOwnRoot && in.Image == "") {
		return cmdline.Usagef("the last apply had a root or module of its own, which a plan or an apply takes over only with --recorded" + nameIt)
	}
	return nil
}

// checkRecordedRoot returns an error if a run must not reuse the root module of the last apply. For example, its git
// commit is unknown, or a destroy would miss the resources of a killed apply that had another root module.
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

// namesModuleImage reports whether --image is given and also chooses the configuration. It does if the last apply had a
// generated root module, which only calls the module in the image.
func (in inputs) namesModuleImage(last inputs) bool { return in.Image != "" && last.calls() }

// applyOf returns what messages call the apply of a record.
func applyOf(record *launch.Record) string {
	if record.Unfinished {
		return "the unfinished apply"
	}
	return "the last apply"
}

// checkEphemeral returns an error if the run repeats an unfinished apply or has --recorded, and lacks an ephemeral
// variable of that apply. Those values are never recorded, so the variable would fall back to its default. A variable that the
// folder of -f no longer declares needs no value.
func (in inputs) checkEphemeral(record *launch.Record, d launch.Desired) error {
	lacking := in.lacking(record.Ephemeral)
	if in.folder != nil {
		lacking = slices.DeleteFunc(lacking, func(name string) bool {
			_, declared := in.folder.module.Variables[name]
			return !declared
		})
	}
	needsThem := d.Reapplies() || (record.Unfinished && repeats(d) && d.Op != naming.Restore)
	if len(lacking) == 0 || !needsThem {
		return nil
	}
	return cmdline.Usagef("%s had a value for %s, which is ephemeral and so is not recorded: give it again with --var or --pass-env",
		applyOf(record), strings.Join(lacking, ", "))
}

// checkOmitted returns an error if the run repeats the last apply's variables, and lacks a value that the apply had but
// did not record. The variable would fall back to its default, which may mean another region or account.
func (in inputs) checkOmitted(record *launch.Record, d launch.Desired) error {
	lacking := slices.DeleteFunc(in.lacking(record.Omitted), func(name string) bool { return slices.Contains(record.Ephemeral, name) })
	if len(lacking) == 0 || !repeats(d) || d.Op == naming.Restore {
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

// takeVariables adds the last apply's variables, except for those that the command line sets, which the parameter given
// names. The added variables have lower precedence. It reports whether it has added any.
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
	// Drop the recorded NAME=VALUE pairs of the given variables, because such pairs override variable files.
	in.Vars = slices.DeleteFunc(slices.Clone(last.Vars), func(pair string) bool {
		name, _, _ := strings.Cut(pair, "=")
		return slices.Contains(given, name)
	})
	// Take the recorded list of declared variables only if the Job gets existing files as its root module. A root
	// module that is generated anew must not declare them, because their values may have been in the files of the
	// recorded root module, which this Job does not get.
	if in.root != nil || in.folder != nil {
		in.call.Declared = last.call.Declared
	}
	if in.CLIConfig == "" { // only a controller's apply records a CLI configuration
		in.CLIConfig = last.CLIConfig
		in.cliConfig = last.cliConfig
	}
	return len(kept)+len(in.Vars) > 0
}

// variableNames returns the names of the variables that the run sets: by a file for that one variable, or by
// --pass-env.
func (in inputs) variableNames() []string {
	return append(in.fileVariables(), passenv.Variables(in.PassEnv)...)
}

// fileVariables returns the names of the variables that are set by a file for that one variable, as captf launch writes
// for --var and --var-file.
func (in inputs) fileVariables() (names []string) {
	for _, file := range in.VarFiles {
		name, single := runflag.VariableOf(file)
		if single {
			names = append(names, name)
		}
	}
	return names
}

// lacking returns those of the named variables for which the run has no value.
func (in inputs) lacking(variables []string) []string {
	given := in.variableNames()
	return slices.DeleteFunc(slices.Clone(variables), func(name string) bool {
		return slices.ContainsFunc(given, func(pattern string) bool { return passenv.Match(pattern, name) })
	})
}

// keepingOutputs makes a generated root module declare the outputs that the current state has, unless the command line
// names outputs. It is used if no apply is recorded. The run would otherwise replace the state's outputs with the
// default one.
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
	if in.recordedDigest != "" {
		files[provenance.DigestFile] = []byte(in.recordedDigest)
	}
	// If there are no files of the user, nothing secret would be stored, so keep the Job's root module for captf debug.
	in.KeepRoot = in.KeepRoot || (in.KeepApplied && len(files) == 0)
	in.RunnerImage = cmp.Or(in.RunnerImage, in.Image)
	if !in.calls() {
		return in.Template, files, nil
	}
	if err := checkPassedByName(in.PassEnv); err != nil {
		return in.Template, nil, err
	}
	// An empty --output-name is no output. It only prevents that the names of the last apply are taken.
	in.call.Outputs = slices.DeleteFunc(slices.Clone(in.call.Outputs), func(name string) bool { return name == "" })
	in.call.Source = cmp.Or(in.Module, in.call.Source)
	in.call.Declared = slices.Concat(in.call.Declared, in.variableNames())
	rendered, err := in.call.Files()
	maps.Copy(files, rendered)
	return in.Template, files, err
}

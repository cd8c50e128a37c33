package request

import (
	"cmp"
	"errors"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/pflag"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/captf/captf-runner/cmd/captf/internal/launchcmd/internal/successor"
	"github.com/captf/captf-runner/cmd/captf/internal/stackfile"
	"github.com/captf/captf-runner/internal/cli/cmdline"
	"github.com/captf/captf-runner/internal/files/textfile"
	"github.com/captf/captf-runner/internal/options/gitsource"
	"github.com/captf/captf-runner/internal/options/runflag"
	"github.com/captf/captf-runner/internal/options/statecmd"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
)

const outputJSON = "json"

const defaultAnswerTimeout = 10 * time.Minute

const defaultRetries = 3

const maxPatch = 1 << 20

// imageName matches an image reference. With an invalid one the pod would wait until the Job's
// deadline.
var imageName = regexp.MustCompile(`^([A-Za-z0-9.-]+(:[0-9]+)?/|\[[0-9a-fA-F:]+\](:[0-9]+)?/)?[a-z0-9]+([._-]+[a-z0-9]+)*(/[a-z0-9]+([._-]+[a-z0-9]+)*)*` +
	`(:[A-Za-z0-9_][A-Za-z0-9._-]{0,127})?(@[A-Za-z0-9]+:[0-9a-fA-F]{32,})?$`)

// Options are the flags of one operation.
type Options struct {
	op    naming.Op
	flags *pflag.FlagSet
	// ownFlags are the operation's flags, without the program's global ones such as --token.
	ownFlags []*pflag.Flag

	cluster        string
	image          string
	runnerImage    string
	pullPolicy     string
	pullSecrets    []string
	serviceAccount string
	runtime        string
	memory, cpu    string
	envFrom        []string
	providerCache  string
	patchFile      string
	patch          []byte // the content of patchFile, once it has been read

	recorded   bool
	dir        string
	include    []string
	folderName string
	root       string
	module     string
	outputs    []string
	sensitive  []string // the outputs named with --sensitive-output
	variables  []variable
	passEnv    []string
	cliConfig  string

	typedInclude []string // those of include that are not from the stack file

	backendConfig []string
	workspace     string

	targets     []string
	replace     []string
	refresh     bool
	parallelism int

	lockTimeout time.Duration
	deadline    time.Duration
	grace       time.Duration
	spot        bool
	waitForLock bool
	retries     int

	approve       string
	autoApprove   bool
	answerTimeout time.Duration
	planDestroy   bool
	failOnDrift   bool
	guardDeletes  bool
	policy        string
	checkpoint    bool
	onUnknown     naming.OnUnknown
	adoptByName   bool
	diff          bool
	receipts      bool
	keepRoot      bool // --keep-root: keep the Job's root module even after a success, for captf debug
	keepNothing   bool // --keep-root=false
	backup        string
	lineage       string
	planJSON      string
	command       []string // for exec: the Terraform command after --

	requireApproval bool

	note   string
	detach bool
	dryRun bool
	output string
}

// NewOptions returns the options of an operation, before any flag is parsed.
func NewOptions(op naming.Op) *Options { return &Options{op: op} }

// SetCommand sets the command of the runtime that exec runs.
func (o *Options) SetCommand(words []string) { o.command = words }

// AddFlags binds the flags that the operation has.
func (o *Options) AddFlags(f *pflag.FlagSet) {
	o.flags = f
	f.StringVar(&o.image, "image", "", "the `image` with the runtime (default: as in the last apply)")
	f.StringVar(&o.runnerImage, "runner-image", "", "the `image` whose entrypoint is captf-runner (default: the module image)")
	f.StringVarP(&o.dir, "file", "f", "", "the `directory` of a root module: it goes into Secrets, with its repository if that is small, or else with what it reads")
	f.StringArrayVar(&o.include, "include", nil, "with -f: the `path` of a file or folder that the Job needs too, even from outside the repository; repeatable")
	f.StringVar(&o.folderName, "folder-name", "", "with -f: the `name` of the root's folder in the Job, as path.cwd shows it (default: its own)")
	f.StringVar(&o.root, "root", "", "the `source` of a root module that runs as it is: a path in the image, or git::URL//DIRECTORY?ref=REF")
	f.BoolFunc("keep-root", "also keep this Job's own root for captf debug; with --keep-root=false an apply records nothing, and no earlier record is used", func(text string) (err error) {
		o.keepRoot, err = strconv.ParseBool(text)
		o.keepNothing = !o.keepRoot
		return err
	})
	f.StringVar(&o.module, "module", "", "the `path` of the module in the image, for a root that only calls it (default /captf/module without -f and --root)")
	f.StringArrayVar(&o.outputs, "output-name", nil, "with --module: the `name` of an output of the module to keep; repeatable (default: as in the last apply; an empty name keeps all, as one)")
	f.StringArrayVar(&o.sensitive, "sensitive-output", nil, "like --output-name, for the `name` of an output that has a secret although the module does not declare it sensitive")
	o.runtimeFlags(f)
	f.StringVar(&o.cluster, "cluster-name", "", "the stack's Cluster API `cluster` (default: as on its newest Job, or on its state, copies and leases, or else the name of a TerraformCluster)")
	f.StringVar(&o.serviceAccount, "service-account", launch.DefaultServiceAccount, "the Job's ServiceAccount")
	f.StringVar(&o.pullPolicy, "image-pull-policy", "", "Always, IfNotPresent or Never")
	f.StringArrayVar(&o.pullSecrets, "image-pull-secret", nil, "the `name` of a Secret for the registry; repeatable")
	f.StringVar(&o.runtime, "runtime", "", "tofu or terraform, whichever is in the image; a state in several Secrets is not given to tofu")
	f.StringArrayVar(&o.envFrom, "env-from-secret", nil, "the `name` of a Secret with variables for the providers, or the login for git; repeatable")
	f.StringVar(&o.memory, "memory", "", "the memory limit, such as 1Gi")
	f.StringVar(&o.cpu, "cpu", "", "the CPU request, such as 500m")
	f.StringVar(&o.providerCache, "provider-cache", "", "the `name` of a PersistentVolumeClaim on which Jobs share the providers that they download")
	f.StringVar(&o.patchFile, "job-patch", "", "a `file` with a strategic merge patch for the Job: tolerations, a node selector, labels, volumes, storage limits")
	f.DurationVar(&o.lockTimeout, "lock-timeout", launch.DefaultLockTimeout, "how long the Job waits for the lock")
	f.DurationVar(&o.deadline, "deadline", launch.DefaultDeadline, "how long the Job may take")
	f.DurationVar(&o.grace, "grace", launch.DefaultGrace, "how long a Job that is told to stop may take to save its state")
	f.BoolVar(&o.spot, "spot", false, "let autoscalers evict the pod, so that it gets the notice of a spot node; the default of --grace is then 90s")
	f.StringVar(&o.policy, "policy", "", "apply and plan: the absolute `path` of a program in the Job that may refuse the plan, or none (default: as in the last apply)")
	f.BoolVar(&o.waitForLock, "wait-for-lock", false, "while somebody else holds the lock, wait before starting the Job")
	f.StringVar(&o.note, "note", "", "a `text` for the history, such as the URL of the pipeline")
	f.BoolVar(&o.detach, "detach", false, "return when the Job exists: attach follows it later")
	f.BoolVar(&o.dryRun, "dry-run", false, "print the Job as YAML (JSON with -o json), and change nothing")
	f.StringVarP(&o.output, "output", "o", "", "json prints the outcome, or with --dry-run the Job, as JSON (default: text)")
	if successor.Repeats(o.op) {
		f.IntVar(&o.retries, "retries", defaultRetries, "the `number` of further Jobs to start if pods are evicted, or lost with their nodes")
	}
	if o.changes() {
		f.StringVar(&o.approve, "approve", "", "carry out only the plan with this `hash`, which launch plan printed")
		f.BoolVar(&o.autoApprove, "auto-approve", false, "go ahead without asking")
		f.BoolVar(&o.requireApproval, "require-approval", false, "from now on, refuse each apply and destroy of the stack that has no --approve and does not ask; false on an approved apply lifts that")
		f.DurationVar(&o.answerTimeout, "answer-timeout", defaultAnswerTimeout, "how long the Job waits for your answer, in addition to --deadline; no answer means no")
	}
	if o.changes() || o.op == naming.Recover {
		f.Func("on-unknown", "what to do if a create was interrupted and the runner cannot look up whether its resource exists; by default the run asks you, unless it is safe to repeat the create; the `choice` is stop (always ask) or continue (warn and go on, which can create a resource such as a token or a key twice)", o.onUnknown.Set)
	}
	if o.op == naming.Apply || o.op == naming.Plan {
		f.BoolVar(&o.recorded, "recorded", false, "take the root and the variables of the last apply, to undo drift")
	}
	switch o.op {
	case naming.Apply:
		f.BoolVar(&o.guardDeletes, "guard-deletes", false, "apply nothing that deletes or replaces a resource")
		f.BoolVar(&o.adoptByName, "adopt-by-name", false, "after a kill, let an apply without an approval import the resource that has the planned name, even an old one whose age cannot be read, and overwrite its values and passwords; use it only if nobody else creates resources with the names in this root module")
		f.BoolVar(&o.checkpoint, "checkpoint", true, "save the state after every resource")
		f.BoolVar(&o.diff, "diff", true, "plan first, and print and keep the diff; false saves time if no approval needs a plan")
		f.BoolVar(&o.receipts, "receipts", true, "read the providers' debug log for proof of what the apply has created, and to see where they work; false also turns off the check for a login to the wrong account or cluster")
	case naming.Plan:
		f.BoolVar(&o.planDestroy, "destroy", false, "show what a destroy would do")
		f.StringVar(&o.planJSON, "plan-json", "", "the `file` for the runtime's own JSON of the plan, which holds secrets; a plan that fails leaves none")
	case naming.Drift:
		f.BoolVar(&o.failOnDrift, "fail-on-drift", false, "exit with 5 if there is drift")
	case naming.Restore:
		f.StringVar(&o.backup, "backup", "", "the `name` of the first Secret of the backup or rescue set (required)")
		f.StringVar(&o.lineage, "lineage", "", "the backup's `lineage`, to replace a state that has another one")
	}
	o.noteOwnFlags()
}

// runtimeFlags adds the flags that stand for a flag or a setting of the runtime.
func (o *Options) runtimeFlags(f *pflag.FlagSet) {
	add := func(isFile bool) func(string) error {
		return func(arg string) error {
			if arg == "" {
				return errors.New("give it a value, or leave the flag out")
			}
			o.variables = append(o.variables, variable{arg: arg, isFile: isFile})
			return nil
		}
	}
	f.Func("var", "`name=value` of a variable; repeatable, and the last --var or --var-file wins", add(false))
	f.Func("var-file", "a `file` with variables, HCL or JSON; repeatable", add(true))
	f.Func(stackfile.VarFrom, "`name=stack.output` gives a variable the value of another stack's output, and counts as a --var; repeatable", o.addVarFrom)
	f.StringArrayVar(&o.passEnv, "pass-env", nil, "the `name` of a variable of --env-from-secret that the runtime gets, such as TF_ENCRYPTION or TF_TOKEN_*; repeatable")
	f.StringVar(&o.cliConfig, "cli-config", "", "the `file` with the runtime's CLI configuration, for credentials or a network mirror")
	f.StringArrayVar(&o.backendConfig, "backend-config", nil, "a file or `key=value` with settings for the root's own backend, as for init; repeatable")
	f.StringVar(&o.workspace, "workspace", "", "the `name` of an existing workspace of the root's own backend")
	f.StringArrayVar(&o.targets, "target", nil, "limit the operation to this `address`; repeatable")
	f.StringArrayVar(&o.replace, "replace", nil, "apply and plan: replace the resource with this `address`; repeatable")
	f.BoolVar(&o.refresh, "refresh", true, "apply, plan and destroy: read the real resources first")
	f.IntVar(&o.parallelism, "parallelism", 0, "the `number` of resources that are worked on at once (default: the runtime's)")
}

func (o *Options) scope() *naming.Scope {
	return &naming.Scope{Targets: o.targets, Replace: o.replace, SkipRefresh: !o.refresh, Destroy: o.planDestroy, Command: o.command}
}

func (o *Options) isGiven(flag string) bool { return o.flags != nil && o.flags.Changed(flag) }

// changes reports whether the operation changes resources.
func (o *Options) changes() bool { return o.op == naming.Apply || o.op == naming.Destroy }

func (o *Options) validate() error {
	switch {
	case o.image != "" && !imageName.MatchString(o.image):
		return cmdline.Usagef("--image %q is not an image reference", o.image)
	case o.runnerImage != "" && !imageName.MatchString(o.runnerImage):
		return cmdline.Usagef("--runner-image %q is not an image reference", o.runnerImage)
	case o.dir != "" && o.module != "":
		return cmdline.Usagef("-f and --module cannot be combined: a rendered root names its module itself")
	case o.root != "" && (o.dir != "" || o.module != ""):
		return cmdline.Usagef("--root cannot be combined with -f or --module: each says what to run")
	case o.recorded && (o.dir+o.root+o.module != "" || o.keepNothing || o.planDestroy):
		return cmdline.Usagef("--recorded cannot be combined with -f, --root, --module, --destroy or --keep-root=false")
	case o.dir == "" && (len(o.include) > 0 || o.folderName != ""):
		return cmdline.Usagef("--include and --folder-name are for the folder of -f, so give -f too")
	case o.root != "" && !path.IsAbs(o.root) && !gitsource.Is(o.root):
		return cmdline.Usagef("--root %q: want a path in the image from its root, such as %s, or a source such as %s; for a folder of this machine use -f",
			o.root, naming.ModulePath, gitsource.Example)
	case len(o.outputs)+len(o.sensitive) > 0 && (o.dir != "" || o.root != ""):
		return errOwnOutputs
	case o.changes() && o.answerTimeout <= 0:
		return cmdline.Usagef("--answer-timeout %s: want more than 0; --auto-approve does not ask", o.answerTimeout)
	case o.isGiven("policy") && o.policy == "": // as when a script passes a variable that it has failed to set
		return cmdline.Usagef("--policy is empty: give it a value, or leave the flag out")
	case o.retries < 0:
		return cmdline.Usagef("--retries %d: want 0 or more", o.retries)
	case o.failOnDrift && (o.detach || o.dryRun):
		return cmdline.Usagef("--fail-on-drift needs the outcome: leave out --detach and --dry-run")
	case o.planJSON != "" && o.detach:
		return cmdline.Usagef("--plan-json needs the outcome: leave out --detach")
	case o.op == naming.Restore && o.backup == "":
		return cmdline.Usagef("--backup is missing: captf state backups STACK lists the backups and rescue sets")
	case o.approve != "" && !runflag.IsPlanHash(o.approve):
		return cmdline.Usagef("--approve %q: want the hash that launch plan printed, p3: and 64 hex digits", o.approve)
	case o.module != "" && !path.IsAbs(o.module):
		return cmdline.Usagef("--module %q: want a path in the image from its root, such as %s", o.module, naming.ModulePath)
	case o.deadline <= 0 || o.grace <= 0:
		return cmdline.Usagef("--deadline %s, --grace %s: want more than 0", o.deadline, o.grace)
	case o.lockTimeout >= o.deadline:
		return cmdline.Usagef("--lock-timeout %s is not below --deadline %s: the Job could wait for the lock until it is killed", o.lockTimeout, o.deadline)
	case !slices.Contains([]string{"", "Always", "IfNotPresent", "Never"}, o.pullPolicy):
		return cmdline.Usagef("--image-pull-policy %q: want Always, IfNotPresent or Never", o.pullPolicy)
	}
	if _, err := statecmd.Of(o.op, o.scope()); err != nil {
		return cmdline.Usage(err)
	}
	template, err := o.template()
	if err != nil {
		return err
	}
	template.Image = "later"
	template.RunnerImage = "later" // placeholders, since both images may still come from the last apply
	template.OwnBackend = true     // assume so, since the root module has not been read yet
	if err := cmp.Or(cmdline.CheckFormat(o.output, "", outputJSON), template.Validate(), o.scope().Validate(o.op)); err != nil {
		return cmdline.Usage(err)
	}
	return nil
}

// template returns the settings that the flags give. The rest is in [inputs].
func (o *Options) template() (launch.Template, error) {
	t := launch.Template{
		Image: o.image, RunnerImage: o.runnerImage, PullPolicy: corev1.PullPolicy(o.pullPolicy), PullSecrets: o.pullSecrets,
		ServiceAccount: o.serviceAccount, Runtime: o.runtime, LockTimeout: &o.lockTimeout, Deadline: o.deadline, Spot: o.spot,
		PassEnv: o.passEnv, Parallelism: o.parallelism, NoCheckpoint: !o.checkpoint, NoReceipts: !o.receipts, KeepRoot: o.keepRoot,
		KeepDiff: o.diff, KeepApplied: !o.keepNothing, OnUnknown: o.onUnknown, AdoptByName: o.adoptByName, Root: o.root, Module: o.module,
	}
	if o.policy != noPolicy {
		t.Policy = o.policy
	}
	if o.cliConfig != "" {
		t.CLIConfig = launch.TransientCLIConfig
	}
	for _, name := range o.envFrom {
		t.EnvFrom = append(t.EnvFrom, corev1.EnvFromSource{SecretRef: &corev1.SecretEnvSource{Name: name}})
	}
	t.ProviderCache = o.providerCache
	// Drop the flag's default, so that the ServiceAccount of the last apply can be taken.
	if o.flags != nil && !o.flags.Changed("service-account") {
		t.ServiceAccount = ""
	}
	if o.isGiven("grace") { // its default depends on --spot, which may come from the last apply
		t.Grace = o.grace
	}
	var err error
	t.Patch, err = o.readPatch()
	if err != nil {
		return t, err
	}
	t.Resources.Limits, err = quantity(corev1.ResourceMemory, "--memory", o.memory)
	if err != nil {
		return t, err
	}
	t.Resources.Requests, err = quantity(corev1.ResourceCPU, "--cpu", o.cpu)
	return t, err
}

func quantity(name corev1.ResourceName, flag, text string) (corev1.ResourceList, error) {
	if text == "" {
		return nil, nil
	}
	q, err := resource.ParseQuantity(text)
	if err != nil {
		return nil, cmdline.Usagef("%s %q: %w", flag, text, err)
	}
	if name == corev1.ResourceMemory && strings.HasSuffix(text, "m") {
		return nil, cmdline.Usagef("%s %q: m means thousandths of a byte here: write %sMi", flag, text, strings.TrimSuffix(text, "m"))
	}
	return corev1.ResourceList{name: q}, nil
}

// plansOrApplies reports whether the operation is an apply or its plan.
func (o *Options) plansOrApplies() bool {
	return o.op == naming.Apply || (o.op == naming.Plan && !o.planDestroy)
}

// await returns how long the Job waits for an answer to its plan, or 0 if nobody is asked.
func (o *Options) await(terminal bool) (time.Duration, error) {
	switch {
	case !o.changes() || o.autoApprove || o.approve != "" || (!terminal && o.dryRun):
		return 0, nil
	case !terminal:
		return 0, cmdline.Usagef("%s cannot ask, because standard input is no terminal: add --auto-approve, or --approve HASH", o.op)
	case o.detach:
		return 0, cmdline.Usagef("on a terminal %s asks before it changes anything, which --detach cannot: add --auto-approve, or --approve HASH", o.op)
	}
	return o.answerTimeout, nil
}

// readPatch returns the content of --job-patch. It reads the file once, because that may be a pipe.
func (o *Options) readPatch() ([]byte, error) {
	if o.patchFile != "" && o.patch == nil {
		text, err := textfile.ReadFile(o.patchFile, maxPatch)
		if err != nil {
			return nil, unread("--job-patch", err)
		}
		o.patch = append([]byte{}, text...) // an empty file is a bad patch, and nil is none
	}
	return o.patch, nil
}

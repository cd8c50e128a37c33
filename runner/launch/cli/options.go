package cli

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/captf/captf-runner/internal/cmdline"
	"github.com/captf/captf-runner/internal/gitsource"
	"github.com/captf/captf-runner/internal/runflag"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
)

const outputJSON = "json"

// imageName matches an image reference. With an invalid one the pod would wait until the Job's
// deadline.
var imageName = regexp.MustCompile(`^([A-Za-z0-9.-]+(:[0-9]+)?/|\[[0-9a-fA-F:]+\](:[0-9]+)?/)?[a-z0-9]+([._-]+[a-z0-9]+)*(/[a-z0-9]+([._-]+[a-z0-9]+)*)*` +
	`(:[A-Za-z0-9_][A-Za-z0-9._-]{0,127})?(@[A-Za-z0-9]+:[0-9a-fA-F]{32,})?$`)

// options are the flags of one operation.
type options struct {
	op naming.Op

	cluster        string
	image          string
	runnerImage    string
	pullPolicy     string
	pullSecrets    []string
	serviceAccount string
	runtime        string
	memory, cpu    string
	envFrom        []string

	dir       string
	root      string
	module    string
	outputs   []string
	variables []variable
	passEnv   []string
	cliConfig string

	targets     []string
	replace     []string
	refresh     bool
	parallelism int

	lockTimeout time.Duration
	deadline    time.Duration
	grace       time.Duration
	waitForLock bool

	approve       string
	guardDeletes  bool
	checkpoint    bool
	stopOnUnknown bool
	keepRoot      bool
	backup        string
	lineage       string

	detach bool
	dryRun bool
	output string
}

func (o *options) flags(c *cobra.Command) {
	f := c.Flags()
	f.StringVar(&o.image, "image", "", "the module `image` (required)")
	f.StringVar(&o.runnerImage, "runner-image", "", "the `image` whose entrypoint is captf-runner (default: the module image)")
	f.StringVarP(&o.dir, "file", "f", "", "the `directory` of a root module: it goes into Secrets with the local modules that it calls, until launch or attach sees the Job succeed")
	f.StringVar(&o.root, "root", "", "the `source` of a root module that runs as it is: a path in the image, or git::URL//DIRECTORY?ref=REF")
	f.BoolVar(&o.keepRoot, "keep-root", false, "keep the root and its variables after a success too, for captf debug, until the next run ends")
	f.StringVar(&o.module, "module", "", "the `path` of the module in the image, for a root that only calls it (default /captf/module without -f and --root)")
	f.StringArrayVar(&o.outputs, "output-name", nil, "with --module: the `name` of an output of the module to keep; repeatable")
	o.runtimeFlags(c)
	f.StringVar(&o.cluster, "cluster-name", "", "the object's Cluster API `cluster` (default: that of its newest Job, or of its state, copies and leases, or else the name of a TerraformCluster)")
	f.StringVar(&o.serviceAccount, "service-account", launch.DefaultServiceAccount, "the Job's ServiceAccount")
	f.StringVar(&o.pullPolicy, "image-pull-policy", "", "Always, IfNotPresent or Never")
	f.StringArrayVar(&o.pullSecrets, "image-pull-secret", nil, "the `name` of a Secret for the registry; repeatable")
	f.StringVar(&o.runtime, "runtime", "", "tofu or terraform, whichever is in the image; a state in several Secrets is not given to tofu")
	f.StringArrayVar(&o.envFrom, "env-from-secret", nil, "the `name` of a Secret with variables for the providers, or the login for git; repeatable")
	f.StringVar(&o.memory, "memory", "", "the memory limit, such as 1Gi")
	f.StringVar(&o.cpu, "cpu", "", "the CPU request, such as 500m")
	f.DurationVar(&o.lockTimeout, "lock-timeout", launch.DefaultLockTimeout, "how long the Job waits for the lock")
	f.DurationVar(&o.deadline, "deadline", launch.DefaultDeadline, "how long the Job may take")
	f.DurationVar(&o.grace, "grace", launch.DefaultGrace, "how long a Job that is told to stop may take to save its state")
	f.BoolVar(&o.waitForLock, "wait-for-lock", false, "while somebody else holds the lock, wait before starting the Job")
	f.BoolVar(&o.detach, "detach", false, "return when the Job exists: attach follows it later")
	f.BoolVar(&o.dryRun, "dry-run", false, "print the Job as YAML (JSON with -o json), and change nothing")
	f.StringVarP(&o.output, "output", "o", "", "json prints the outcome, or with --dry-run the Job, as JSON (default: text)")
	if o.op == naming.Apply || o.op == naming.Destroy {
		f.Func("on-unknown", "what to do if the object of a killed create cannot be searched for; the `choice` is continue (default) or stop", func(text string) (err error) {
			o.stopOnUnknown, err = naming.ParseOnUnknown(text)
			return err
		})
	}
	switch o.op {
	case naming.Apply:
		f.StringVar(&o.approve, "approve", "", "apply only the plan with this `hash`, which launch plan printed")
		f.BoolVar(&o.guardDeletes, "guard-deletes", false, "apply nothing that deletes or replaces a resource")
		f.BoolVar(&o.checkpoint, "checkpoint", true, "save the state after every resource")
	case naming.Restore:
		f.StringVar(&o.backup, "backup", "", "the `name` of the first Secret of the backup or rescue set (required)")
		f.StringVar(&o.lineage, "lineage", "", "the backup's `lineage`, to replace a state that has another one")
	}
}

// runtimeFlags adds the flags that stand for a flag or a setting of the runtime.
func (o *options) runtimeFlags(c *cobra.Command) {
	f := c.Flags()
	add := func(isFile bool) func(string) error {
		return func(arg string) error {
			o.variables = append(o.variables, variable{arg, isFile})
			return nil
		}
	}
	f.Func("var", "`name=value` of a variable; repeatable, and the last --var or --var-file wins", add(false))
	f.Func("var-file", "a `file` with variables, HCL or JSON; repeatable", add(true))
	f.StringArrayVar(&o.passEnv, "pass-env", nil, "the `name` of a variable of --env-from-secret that the runtime gets, such as TF_ENCRYPTION or TF_TOKEN_*; repeatable")
	f.StringVar(&o.cliConfig, "cli-config", "", "the `file` with the runtime's CLI configuration, for credentials or a network mirror")
	f.StringArrayVar(&o.targets, "target", nil, "limit the operation to this `address`; repeatable")
	f.StringArrayVar(&o.replace, "replace", nil, "apply and plan: replace the resource with this `address`; repeatable")
	f.BoolVar(&o.refresh, "refresh", true, "apply, plan and destroy: read the real resources first")
	f.IntVar(&o.parallelism, "parallelism", 0, "the `number` of resources that are worked on at once (default: the runtime's)")
}

func (o *options) scope() *naming.Scope {
	return &naming.Scope{Targets: o.targets, Replace: o.replace, SkipRefresh: !o.refresh}
}

func (o *options) validate() error {
	switch {
	case o.image == "":
		return cmdline.Usagef("--image is missing: name the module image")
	case !imageName.MatchString(o.image):
		return cmdline.Usagef("--image %q is not an image reference", o.image)
	case o.runnerImage != "" && !imageName.MatchString(o.runnerImage):
		return cmdline.Usagef("--runner-image %q is not an image reference", o.runnerImage)
	case o.dir != "" && o.module != "":
		return cmdline.Usagef("-f and --module cannot be combined: a rendered root names its module itself")
	case o.root != "" && (o.dir != "" || o.module != ""):
		return cmdline.Usagef("--root cannot be combined with -f or --module: each says what to run")
	case o.root != "" && !path.IsAbs(o.root) && !gitsource.Is(o.root):
		return cmdline.Usagef("--root %q: want a path in the image from its root, such as %s, or a source such as %s; for a folder of this machine use -f",
			o.root, naming.ModulePath, gitsource.Example)
	case len(o.outputs) > 0 && (o.dir != "" || o.root != ""):
		return cmdline.Usagef("--output-name is for --module: a root declares its own outputs")
	case o.op == naming.Restore && o.backup == "":
		return cmdline.Usagef("--backup is missing: captf state backups KIND/NAME lists the backups and rescue sets")
	case o.approve != "" && !runflag.IsPlanHash(o.approve):
		return cmdline.Usagef("--approve %q: want the hash that launch plan printed, p2: and 64 hex digits", o.approve)
	case o.module != "" && !path.IsAbs(o.module):
		return cmdline.Usagef("--module %q: want a path in the image from its root, such as %s", o.module, naming.ModulePath)
	case o.deadline <= 0 || o.grace <= 0:
		return cmdline.Usagef("--deadline %s, --grace %s: want more than 0", o.deadline, o.grace)
	case o.lockTimeout >= o.deadline:
		return cmdline.Usagef("--lock-timeout %s is not below --deadline %s: the Job could wait for the lock until it is killed", o.lockTimeout, o.deadline)
	case !slices.Contains([]string{"", "Always", "IfNotPresent", "Never"}, o.pullPolicy):
		return cmdline.Usagef("--image-pull-policy %q: want Always, IfNotPresent or Never", o.pullPolicy)
	}
	template, err := o.template()
	if err != nil {
		return err
	}
	if err := cmp.Or(cmdline.CheckFormat(o.output, "", outputJSON), template.Validate(), o.scope().Validate(o.op)); err != nil {
		return cmdline.Usage(err)
	}
	return nil
}

func (o *options) template() (launch.Template, error) {
	t := launch.Template{
		Image: o.image, RunnerImage: o.runnerImage, PullPolicy: corev1.PullPolicy(o.pullPolicy), PullSecrets: o.pullSecrets,
		ServiceAccount: o.serviceAccount, Runtime: o.runtime, LockTimeout: &o.lockTimeout, Deadline: o.deadline, Grace: o.grace,
		PassEnv: o.passEnv, Parallelism: o.parallelism, NoCheckpoint: !o.checkpoint, KeepRoot: o.keepRoot || !o.mayHoldSecrets(),
		StopOnUnknown: o.stopOnUnknown, Root: o.root, Module: o.module, OwnBackend: o.mayHaveOwnBackend(),
	}
	if o.cliConfig != "" {
		t.CLIConfig = cliConfigName
	}
	if t.RunnerImage == "" {
		t.RunnerImage = o.image
	}
	for _, name := range o.envFrom {
		t.EnvFrom = append(t.EnvFrom, corev1.EnvFromSource{SecretRef: &corev1.SecretEnvSource{LocalObjectReference: corev1.LocalObjectReference{Name: name}}})
	}
	var err error
	if t.Resources.Limits, err = quantity(corev1.ResourceMemory, "--memory", o.memory); err != nil {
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

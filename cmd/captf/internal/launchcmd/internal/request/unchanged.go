package request

import (
	"cmp"
	"context"
	"os"
	"slices"
	"strings"
	"sync"

	"k8s.io/client-go/kubernetes"

	"github.com/captf/captf-runner/cmd/captf/internal/folder"
	"github.com/captf/captf-runner/cmd/captf/internal/launchcmd/internal/lastapply"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
)

// Survey says which stacks have changed since their last apply. It reads each repository's list of files, each file and
// each namespace once, however many stacks ask. So use one Survey for a whole command, and let [Env.Connect] return the
// same client for all stacks of one cluster: the client and the namespace identify what has been read.
//
// The zero value is ready, and is safe for concurrent use.
type Survey struct {
	// RequiresApproval judges each stack as for an apply with --require-approval, even for a plan, whose own launch does
	// not get that flag.
	RequiresApproval bool

	files folder.Cache

	mu         sync.Mutex
	namespaces map[namespaceKey]func() (*lastapply.Namespace, error)
}

type namespaceKey struct {
	client kubernetes.Interface
	name   string
}

// Change returns why a stack counts as changed, as the rest of a sentence that starts with its name, such as "has no
// recorded apply". It returns "" only if the stack is known to be unchanged. It starts no Job, packs no upload, writes
// nothing, and never calls [Env.Say]. An unchanged stack costs three requests of its own, so ask about several stacks
// at once.
//
// o has the parsed flags of a plan or an apply, with those of the stack file; both operations get the same answer. e and
// arg are as for [Options.Request], which may be called with the same o afterwards. Flags that only say how a run is
// approved or shown do not matter.
//
// The variables are read anew with each call, through [Env.inputs]. So a stack that reads another can be judged again
// after that one's apply. The stack's own records stay those that the Survey has first seen, so do not ask about a stack
// after its own run.
//
// Inputs that cannot be read count as a change, and the launch then reports what is wrong with them. An error means
// that the cluster could not be asked.
func (s *Survey) Change(ctx context.Context, e Env, o *Options, arg string) (why string, err error) {
	switch {
	case o.dir == "":
		return "has a root module from git or from an image", nil
	case !o.plansOrApplies() || len(o.targets)+len(o.replace) > 0 || o.keepNothing:
		return "is not launched as a whole", nil
	case o.readsPipe():
		return "reads a pipe", nil
	}
	client, name, err := e.Connect()
	if err != nil {
		return "", err
	}
	namespace, err := s.namespace(ctx, client, name)
	if err != nil {
		return "", err
	}
	last := namespace.Find(arg)
	if last == nil || last.Record.Digest == "" {
		return "has no recorded apply to compare with", nil
	}
	if !last.RequiresApproval && (s.RequiresApproval || o.requireApproval || e.Listed != nil && e.Listed.Value("require-approval") == "true") {
		return "does not require an approval yet", nil
	}
	e.Say = func(string, ...any) {}
	if why := s.inputsChange(e, o, readShell(ctx, client.CoreV1().Secrets(name)), &last.Record); why != "" {
		return why, nil
	}
	return last.Disturbance(ctx)
}

func (s *Survey) namespace(ctx context.Context, client kubernetes.Interface, name string) (*lastapply.Namespace, error) {
	key := namespaceKey{client, name}
	s.mu.Lock()
	if s.namespaces == nil {
		s.namespaces = map[namespaceKey]func() (*lastapply.Namespace, error){}
	}
	if s.namespaces[key] == nil {
		s.namespaces[key] = sync.OnceValues(func() (*lastapply.Namespace, error) { return lastapply.List(ctx, client, name) })
	}
	list := s.namespaces[key]
	s.mu.Unlock()
	return list()
}

// inputsChange returns how the inputs that an apply would have now differ from those of the record, or "".
func (s *Survey) inputsChange(e Env, o *Options, shell shellVariables, last *launch.Record) string {
	const unreadable = "has inputs that cannot be read"
	in, err := e.inputsOfApply(o, shell, last)
	if err != nil {
		return unreadable
	}
	settings, files, _ := strings.Cut(last.Digest, digestSeparator)
	if settings != in.digestOfSettings() {
		return "has other variables or settings"
	}
	_, packing, err := in.folder.packing(in)
	if err != nil {
		return unreadable
	}
	switch isSame, err := s.files.Matches(o.dir, packing, files); {
	case err != nil:
		return unreadable
	case !isSame:
		return "has other files"
	}
	return ""
}

// inputsOfApply returns the inputs that [Object.Complete] would give an apply, up to the packing of its folder.
func (e Env) inputsOfApply(o *Options, shell shellVariables, last *launch.Record) (in inputs, err error) {
	if err := cmp.Or(o.checkFlags(), o.validate()); err != nil {
		return in, err
	}
	if in, err = e.inputs(o); err != nil {
		return in, err
	}
	in.shell = shell
	if _, err := in.takePolicy(last.Policy, o.policyFile()); err != nil {
		return in, err
	}
	if e.Listed != nil {
		if last, err = o.listedRecord(e, last, in); err != nil {
			return in, err
		}
	}
	in, _, err = in.withDefaults(last, launch.Desired{Op: naming.Apply})
	return in, err
}

// readsPipe reports whether a flag names something that can be read only once, and so has to be left to the launch.
func (o *Options) readsPipe() bool {
	paths := append([]string{o.patchFile, o.cliConfig}, o.backendConfig...)
	for _, v := range o.variables {
		if v.isFile {
			paths = append(paths, v.arg)
		}
	}
	return slices.ContainsFunc(paths, func(path string) bool {
		info, err := os.Stat(path)
		return strings.HasPrefix(path, "/dev/") || err == nil && !info.Mode().IsRegular()
	})
}

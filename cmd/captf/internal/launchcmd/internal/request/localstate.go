package request

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"

	"k8s.io/client-go/kubernetes"

	"github.com/captf/captf-runner/internal/cli/cmdline"
	"github.com/captf/captf-runner/internal/files/root"
	"github.com/captf/captf-runner/internal/state/barestate"
	"github.com/captf/captf-runner/internal/state/envelope"
	"github.com/captf/captf-runner/internal/state/home"
	"github.com/captf/captf-runner/internal/text/jsonscan"
	"github.com/captf/captf-runner/internal/text/shell"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
	"github.com/captf/captf-runner/runner/state/chunks"
)

// A folder in which Terraform has run before may have a state of its own, in a local file or in HCP Terraform. A Job
// does not get that state, and with an empty one it would create everything again. The checks in this file prevent
// that.

// ownBackendOf returns the backend block of a root module. It returns nil if there is none, or if its type is
// kubernetes.
func ownBackendOf(module *root.Module) *root.Backend {
	if module.Backend != nil && module.Backend.Type != "kubernetes" {
		return module.Backend
	}
	return nil
}

// checkCloud refuses a root whose state is in HCP Terraform or the like.
func (e Env) checkCloud(id naming.Object, name, dir string, module *root.Module) error {
	if module.Cloud == nil {
		return nil
	}
	return cmdline.Usagef("%s has a cloud block, which a Job cannot use, and without that state the Job would create everything again: "+
		"first run `terraform state pull | %s state push -n %s %s - --runtime terraform` in that folder (or both with tofu), "+
		"then remove the block and .terraform, and give the workspace's variables with --var-file",
		filepath.Join(dir, module.Cloud.File), e.Name(), id.Namespace, name)
}

// checkLocalState refuses a folder that has a local state file, from plain Terraform or from captf-runner run --local.
// The Job would ignore that file and create everything again. It only warns if the stack's own state has resources or
// cannot be read, unless the file is a newer version of the stack's state.
func (e Env) checkLocalState(ctx context.Context, client kubernetes.Interface, id naming.Object, name string, o *Options, own *root.Backend) error {
	path, err := localState(o.dir, id.Name)
	if err != nil {
		return unread("-f "+o.dir, err)
	}
	if path == "" || o.op == naming.Restore {
		return nil
	}
	set, err := chunks.API{Secrets: client.CoreV1().Secrets(id.Namespace)}.Gather(ctx, id)
	if err != nil {
		return err
	}
	local := envelopeOf(path)
	push := e.Name() + " state push -n " + id.Namespace + " " + name + " " + shell.Quote(path)
	sum, err := set.Read(false)
	// The init of a plan writes an empty state. If that is encrypted, only its serial shows it.
	onlyPlanned := errors.Is(err, state.Encrypted) && sum.Serial <= 1 && sum.Lineage != local.Lineage && o.plansOrApplies()
	switch {
	case sum != nil && sum.Lineage == local.Lineage && sum.Serial < local.Serial:
		return cmdline.Usagef("%s is newer than the state of %s (serial %d, not %d): bring it in with `%s --force`, or move it away",
			path, name, local.Serial, sum.Serial, push)
	case err == nil && sum.Resources > 0, err != nil && !errors.Is(err, state.NotFound) && !set.Unfilled() && !onlyPlanned:
		e.Say("warning: the Job does not use %s", path)
		return nil
	case own != nil:
		return cmdline.Usagef("%s is a state of this root, which now has a backend: migrate it with init -migrate-state, or move it away", path)
	}
	return cmdline.Usagef("%s is a state of this root: the Job would start from an empty one and create everything again; "+
		"bring it in with `%s`, or move it away", path, push)
}

// envelopeOf returns what can be read of the serial and the lineage of a state file, which may be huge or damaged.
func envelopeOf(path string) envelope.Envelope {
	file, err := os.Open(path)
	if err != nil {
		return envelope.Envelope{}
	}
	defer file.Close()
	s := jsonscan.New(io.LimitReader(file, state.MaxSize))
	found, _ := envelope.Read(s, func([]byte) error { return s.Skip() })
	return found
}

// localState returns the path of a local state file of the root module in dir, or "". It looks for a state of plain
// Terraform first, and then for one of a local run. If there are several, it prefers the one that has the stack's name.
func localState(dir, name string) (string, error) {
	path, err := barestate.Find(dir, name)
	if path != "" || err != nil {
		return path, err
	}
	start, err := os.Getwd()
	if err == nil {
		dir, err = filepath.Abs(dir)
	}
	return home.State(start, dir, name), err
}

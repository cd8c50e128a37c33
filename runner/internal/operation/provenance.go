package operation

import (
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/captf/captf-runner/internal/files/root"
	"github.com/captf/captf-runner/internal/files/subpath"
	"github.com/captf/captf-runner/internal/stored/provenance"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/naming"
)

// inputsGuard blocks a plan that would destroy resources although the launcher doubts its inputs.
func inputsGuard() guard {
	return guard{
		subject: "inputs that do not follow the last apply",
		ops:     []naming.Op{naming.Apply},
		finds:   func(_ context.Context, o *Operation) need { return needsAnyPlan.when(doubtOf(o) != provenance.Doubt{}) },
		judge:   judgeInputs,
	}
}

// doubtOf returns the launcher's doubt, with what the installed modules add to it.
func doubtOf(o *Operation) provenance.Doubt { return o.Approval.Doubt.With(o.Found.modules) }

func judgeInputs(ctx context.Context, o *Operation, p *madePlan) (v verdict, err error) {
	doubt := doubtOf(o)
	if doubt == (provenance.Doubt{}) {
		return v, nil
	}
	changes, err := p.changes(ctx)
	if err != nil {
		return v, err
	}
	losses, keeps := lossesOf(changes)
	f, names := blockedLosses(losses)
	if why := doubt.Stop(provenance.Plan{Loses: len(names) > 0, Keeps: keeps}); why != "" {
		f.Err = fmt.Errorf("nothing was changed, because the plan destroys resources, and may have the wrong inputs: %s; at stake: %s", why, firstOf(names))
		v.refusal = f
	}
	return v, nil
}

// noteModules reports the modules that init has downloaded, and keeps them for [inputsGuard].
func (o *Operation) noteModules() error {
	if o.Handover == nil && o.Approval.Doubt.Modules == "" { // only captf launch repeats an apply by its modules
		return nil
	}
	modules, err := downloadedModules(o.Dir.Root, o.Dir.Data())
	if err != nil {
		return failure.Workdir(err)
	}
	o.Steps.Report.Modules(modules.Encode())
	o.Found.modules = modules
	return nil
}

// maxModules is how many digests a result has room for. More modules share one.
const maxModules = 30

func downloadedModules(dir, dataDir string) (provenance.Modules, error) {
	installed, err := root.Installed(dir, dataDir)
	if err != nil {
		return nil, err
	}
	modules := provenance.Modules{}
	for call, folder := range installed {
		info, err := os.Lstat(folder)
		// a link leads to a module of the image
		if err != nil || !info.IsDir() || !subpath.Contains(filepath.Join(dataDir, "modules"), folder) {
			continue
		}
		name := "module." + strings.ReplaceAll(call, ".", ".module.")
		if modules[name], err = digestOf(name, os.DirFS(folder)); err != nil {
			return nil, err
		}
	}
	if len(modules) > maxModules {
		return provenance.Modules{"a called module": fmt.Sprintf("%.4x", sha256.Sum256([]byte(modules.Encode())))}, nil
	}
	return modules, nil
}

func digestOf(name string, module fs.FS) (string, error) {
	sum := sha256.New()
	fmt.Fprintln(sum, name)
	err := fs.WalkDir(module, ".", func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.Name() == ".git" && entry.IsDir(): // two clones of one commit differ there
			return fs.SkipDir
		case !entry.Type().IsRegular():
			return nil
		}
		file, err := module.Open(path)
		if err != nil {
			return err
		}
		defer file.Close()
		size, err := io.Copy(sum, file)
		fmt.Fprintf(sum, "%q %d\n", path, size)
		return err
	})
	return fmt.Sprintf("%.4x", sum.Sum(nil)), err
}

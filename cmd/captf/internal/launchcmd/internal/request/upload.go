package request

import (
	"cmp"
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/captf/captf-runner/cmd/captf/internal/folder"
	"github.com/captf/captf-runner/internal/cli/cmdline"
	"github.com/captf/captf-runner/internal/files/root"
	"github.com/captf/captf-runner/internal/options/gitsource"
	"github.com/captf/captf-runner/internal/options/passenv"
	"github.com/captf/captf-runner/internal/options/runflag"
	"github.com/captf/captf-runner/internal/state/home"
	"github.com/captf/captf-runner/internal/text/shell"
	"github.com/captf/captf-runner/runner/launch"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/state"
)

// upload packs the folder of -f for the Job. Which files the root module reads may depend on its variables, so the
// folder is packed again if variables are added from the last apply.
type upload struct {
	options *Options
	module  *root.Module
	say     func(format string, args ...any)

	packed    *folder.Upload
	variables []string // the variable files and --pass-env variables with which packed was made
	checkout  checkout
	dir       string // the folder's absolute path
	location  string // the folder's path in its repository, for [launch.Template.Folder]
	transient bool   // the folder has a file that must not be stored, so the apply is not recorded
}

// addTo packs the folder, and makes it the root module of the inputs. The parameter last is the record of the last
// apply, and the parameter now describes the current state. Both may be nil.
func (u *upload) addTo(in *inputs, last *launch.Record, now *state.Summary, d launch.Desired) error {
	if err := u.pack(*in); err != nil {
		return err
	}
	hasResources := now != nil && now.Resources > 0
	isUnreadable := now == nil && last != nil // for example, because the state is encrypted
	if err := u.checkTerragrunt(*in, hasResources || isUnreadable); err != nil {
		return err
	}
	in.root = u.packed.Files
	in.Root = u.packed.Root
	in.KeepApplied = in.KeepApplied && !u.transient
	in.Folder = u.location
	if last != nil && last.Folder != "" && !sameFolder(last.Folder, in.Folder) {
		differs := fmt.Sprintf("-f: the last apply of this stack had the folder %q, and this run has %q", last.Folder, in.Folder)
		if isUnreviewedApply(d) && (hasResources || isUnreadable) && u.isStillThere(last.Folder) {
			return cmdline.Usagef("%s, so it could replace the resources of another environment: check the stack's name, or "+planFirst, differs)
		}
		u.say("warning: %s", differs)
	}
	return u.checkName(*u.packed, last, hasResources)
}

const planFirst = "launch a plan, and give its hash with --approve"

// isStillThere reports whether the [launch.Template.Folder] of an earlier apply holds another root module on this
// machine. Otherwise that folder may only have been renamed.
func (u *upload) isStillThere(earlier string) bool {
	return slices.ContainsFunc(home.Upwards(u.dir), func(top string) bool {
		other := earlier
		if !filepath.IsAbs(earlier) {
			other = filepath.Join(top, earlier)
		}
		isRoot, _ := root.HasConfig(other)
		return isRoot && other != u.dir
	})
}

// sameFolder reports whether two values of [launch.Template.Folder] mean the same folder. A value is a path within a
// git repository, or an absolute path if the folder was a copy without git. An absolute path matches if it ends with
// the other one.
func sameFolder(a, b string) bool {
	if path.IsAbs(b) {
		a, b = b, a
	}
	return a == b || (path.IsAbs(a) && strings.HasSuffix(a, "/"+b))
}

// packEarly packs the folder before the launch waits for other Jobs, so that a folder that cannot be packed is reported
// at once.
func (u *upload) packEarly(given inputs) error {
	in, _, err := given.withShell(nil)
	if err != nil {
		return err
	}
	return u.pack(in)
}

// pack reads the folder into u.packed, and tells the user which files from outside the folder the Job gets too. It does
// nothing if the folder is already packed with the same variables.
func (u *upload) pack(in inputs) error {
	variables := slices.Concat(in.VarFiles, passenv.Variables(in.PassEnv))
	if u.packed != nil && slices.Equal(u.variables, variables) {
		return nil
	}
	o := u.options
	dir, packing, err := u.packing(in)
	if err != nil {
		return err
	}
	packed, err := packing.Pack(o.dir)
	if err != nil {
		return unread("-f "+o.dir, err)
	}
	u.packed = &packed
	u.checkout = checkoutOf(dir, packed.Paths)
	u.variables = variables
	u.dir = dir
	u.location = locationOf(dir)
	if packed.Repository != "" {
		u.say("-f: the Job gets the files that git tracks in %s", filepath.Join(dir, packed.Repository))
	}
	for _, warning := range packed.Warnings {
		u.say("warning: -f: %s", warning)
	}
	if len(packed.Omitted) > 0 {
		u.say("warning: -f: the configuration names %q as a whole, but the Job gets only a part of the files in there: --include adds more", packed.Omitted)
	}
	if len(packed.Above) > 0 {
		u.say("-f: the Job also gets %q", packed.Above)
	}
	if o.planJSON != "" && isBelow(o.planJSON, o.dir) {
		u.say("warning: --plan-json %s has secrets, and the next launch uploads it with the folder: move it out, or name it in .terraformignore", o.planJSON)
	}
	if !in.KeepApplied || o.op != naming.Apply {
		return nil
	}
	file := o.transientIn(packed.Paths, u.module)
	if file != "" {
		u.transient = true
		u.say("warning: -f: this apply is not recorded, so later runs need its flags again: %s would be kept with the folder; move it out, or name it in .terraformignore", file)
	}
	return nil
}

// packing returns the absolute path of the folder, and the options with which it is packed for these inputs.
func (u *upload) packing(in inputs) (dir string, packing folder.Options, err error) {
	o := u.options
	dir, err = filepath.Abs(o.dir)
	if err == nil {
		dir, err = filepath.EvalSymlinks(dir)
	}
	if err != nil {
		return "", packing, unread("-f "+o.dir, err)
	}
	listed := slices.DeleteFunc(slices.Clone(o.include), func(path string) bool { return slices.Contains(o.typedInclude, path) })
	packing = folder.Options{
		Repository: true, Listed: listed, Include: o.typedInclude, StackDir: o.stackDir(),
		Unknown: passenv.Variables(in.PassEnv), Name: cmp.Or(o.folderName, filepath.Base(dir)), ForApply: o.plansOrApplies(),
		WithDigest: o.op == naming.Apply,
	}
	for _, arg := range o.backendConfig {
		if !strings.Contains(arg, "=") {
			packing.Settings = append(packing.Settings, arg)
		}
	}
	for _, v := range o.variables {
		if v.isFile {
			packing.Given = append(packing.Given, v.arg)
		}
	}
	for _, name := range in.VarFiles {
		packing.Variables = append(packing.Variables, root.VarFile{Name: name, Content: in.variables[name]})
	}
	return dir, packing, nil
}

// checkName checks whether the root module's folder gets another name in the Job than it had in the last apply.
// Resources that are named after the folder, through path.cwd or abspath, would then be replaced. If the configuration
// is known to use the name, that is an error unless --folder-name is given. Less certain cases get a warning.
func (u *upload) checkName(packed folder.Upload, last *launch.Record, hasResources bool) error {
	if !packed.UsesName && !packed.Remote {
		return nil
	}
	const moved = "warning: -f: the root uses path.cwd or abspath, and the folders above it %s other names than in the last apply: check the plan"
	place := folderPath(packed.Root)
	chosen := u.options.folderName != ""
	now := path.Base(place)
	if last == nil {
		switch {
		case !hasResources || !packed.UsesName || place == runflag.TopFolder:
		case now == runflag.TopFolder:
			u.say(moved, "may have")
		case !chosen:
			u.say("warning: -f: the root can see that its folder is called %s; if it was applied under the name %s, keep that with --folder-name %[2]s", now, runflag.TopFolder)
		}
		return nil
	}
	before := path.Base(folderPath(last.Root))
	choice := fmt.Sprintf("keep that name with %s, or accept the new one with %s", shell.Join("--folder-name", before), shell.Join("--folder-name", now))
	switch {
	case before == now && packed.UsesName && folderPath(last.Root) != place:
		u.say(moved, "have")
	case before == now || chosen:
	case packed.UsesName:
		return cmdline.Usagef("-f: the root uses path.cwd or abspath, and the last apply ran in a folder called %s, so resources may be replaced: %s", before, choice)
	default:
		u.say("warning: -f: the last apply ran in a folder called %s, which a module may have seen: %s", before, choice)
	}
	return nil
}

// folderPath returns the folder in which a Job runs this [launch.Template.Root], within its working directory.
func folderPath(source string) string {
	_, dir, _ := runflag.CutArchive(source)
	git, err := gitsource.Parse(source)
	if err == nil {
		dir = git.Dir
	}
	if path.IsAbs(source) {
		dir = source
	}
	return path.Join(runflag.TopFolder, dir)
}

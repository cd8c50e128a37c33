package replay

import (
	"path/filepath"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/captf/captf-runner/internal/options/runflag"
	"github.com/captf/captf-runner/internal/text/shell"
	"github.com/captf/captf-runner/runner/naming"
)

// repeats reports whether the replay gets a flag of the Job, and notes the others. spelling is the
// flag or its variable as the Job has it.
func (r *Replay) repeats(name, spelling string) bool {
	switch flag, known := runflag.All[name]; {
	case !known: // it may change something, so it is not passed on
		r.Missing = append(r.Missing, spelling+", which this version of captf does not know")
	case flag.Role != runflag.Duty:
		return true
	case !slices.Contains(r.Omitted, spelling):
		r.Omitted = append(r.Omitted, spelling)
	}
	return false
}

// inputs returns those of the Job's arguments that a plan outside the cluster gets.
func (r *Replay) inputs(args []string) (flags []string) {
	keep := false // also decides about a value that follows its flag
	for _, arg := range args {
		if arg == "--" { // the command of an exec follows
			break
		}
		if name, _, _ := strings.Cut(arg, "="); strings.HasPrefix(name, "-") {
			keep = r.repeats(strings.TrimLeft(name, "-"), name)
		}
		if keep {
			flags = append(flags, strings.Replace(arg, "in_cluster_config=true", "config_path="+accessPath+"/kubeconfig", 1))
		}
	}
	return flags
}

// Command returns the line for a POSIX shell, given the absolute path of the files. Like the pod,
// it first copies the runner, which the module's image need not have.
func (r *Replay) Command(dir string) string {
	var commands []string
	for _, c := range r.pod().InitContainers {
		argv := slices.Concat(c.Command, c.Args)
		if i := slices.Index(argv, "copy"); i >= 0 {
			commands = append(commands, r.dockerRun(dir, &c, []string{"--network=none"}, argv[i:]))
		}
	}
	args := []string{"run", runflag.Op.Arg(string(naming.Plan)), runflag.PlanKeyFile.Arg(accessPath + "/plan-key"), runflag.Result.Arg(naming.WorkPath + "/result.json")}
	for _, flag := range r.flags {
		args = append(args, expand(flag, r.public))
	}
	// Only a terminal gets the values of a plan.
	options := []string{"--tty", "--network=host", "--env-file", filepath.Join(dir, envFile), "-v", filepath.Join(dir, accessDir) + ":" + accessPath + ":ro"}
	if r.service != nil {
		options = append(options, "-v", filepath.Join(dir, accountDir)+":"+accountPath+":ro")
	}
	return strings.Join(append(commands, r.dockerRun(dir, r.runner(), options, args)), " && ")
}

func (r *Replay) dockerRun(dir string, c *corev1.Container, options, args []string) string {
	for _, m := range c.VolumeMounts {
		bind := filepath.Join(dir, m.Name, m.SubPath) + ":" + m.MountPath
		if m.ReadOnly {
			bind += ":ro"
		}
		if r.volumes[m.Name] {
			options = append(options, "-v", bind)
		}
	}
	if len(c.Command) > 0 {
		options = append(options, "--entrypoint="+c.Command[0])
	}
	words := slices.Concat(options, []string{"--", c.Image}, args)
	for i, word := range words {
		words[i] = shell.Quote(word)
	}
	return `docker run --rm --read-only --user "$(id -u):$(id -g)" ` + strings.Join(words, " ")
}

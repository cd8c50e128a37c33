package replay

import (
	"path/filepath"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/captf/captf-runner/internal/shell"
	"github.com/captf/captf-runner/runner/naming"
)

// inputFlags are the runner's flags that decide what a plan says. All others are left out: they
// release a lock, approve a change or report in the name of the Job.
var inputFlags = []string{
	"backend", "backend-config", "bin", "cli-config", "config", "module", "parallelism", "pass-env",
	"providers", "refresh", "replace", "target", "var", "var-file", "workdir",
}

// planFlags returns the flags of a plan outside the cluster, with the inputs that args has.
func planFlags(args []string) []string {
	flags := []string{"--op=plan", "--plan-key-file=" + accessPath + "/plan-key", "--result=" + naming.WorkPath + "/result.json"}
	keep := false // also decides about a value that follows its flag
	for _, arg := range args {
		if name, _, _ := strings.Cut(arg, "="); strings.HasPrefix(name, "-") {
			keep = slices.Contains(inputFlags, strings.TrimLeft(name, "-"))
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
	args := []string{"run"}
	for _, flag := range planFlags(slices.Concat(r.runner().Command, r.runner().Args)) {
		args = append(args, expand(flag, r.public))
	}
	// Only a terminal gets the values of a plan.
	options := []string{"--tty", "--network=host", "--env-file", filepath.Join(dir, envFile), "-v", filepath.Join(dir, accessDir) + ":" + accessPath + ":ro"}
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

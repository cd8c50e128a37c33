package replay

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/captf/captf-runner/internal/options/gitsource"
	"github.com/captf/captf-runner/internal/options/runflag"
	"github.com/captf/captf-runner/internal/stored/original"
)

// gatherEnv resolves the runner's environment as a kubelet does.
func (r *Replay) gatherEnv(ctx context.Context) (err error) {
	env := map[string]string{}
	maps.Copy(env, r.service)
	load := func(prefix string, s source) {
		if err == nil {
			err = r.read(ctx, s, func(name string, value []byte) { env[prefix+name] = string(value) })
		}
	}
	for _, from := range r.runner().EnvFrom {
		if ref := from.SecretRef; ref != nil {
			load(from.Prefix, source{true, ref.Name, ref.Optional, nil})
		}
		if ref := from.ConfigMapRef; ref != nil {
			load(from.Prefix, source{false, ref.Name, ref.Optional, nil})
		}
	}
	for _, v := range r.runner().Env {
		switch from := v.ValueFrom; {
		case v.Name == original.EnvPodNamespace: // it is part of the pod's identity
		case from == nil:
			env[v.Name], r.public[v.Name] = expand(v.Value, env), expand(v.Value, r.public)
		case from.SecretKeyRef != nil:
			ref := from.SecretKeyRef
			load("", source{true, ref.Name, ref.Optional, []corev1.KeyToPath{{Key: ref.Key, Path: v.Name}}})
		case from.ConfigMapKeyRef != nil:
			ref := from.ConfigMapKeyRef
			load("", source{false, ref.Name, ref.Optional, []corev1.KeyToPath{{Key: ref.Key, Path: v.Name}}})
		case from.FieldRef != nil && from.FieldRef.FieldPath == "metadata.namespace": // the other fields describe a pod
			env[v.Name], r.public[v.Name] = r.job.Namespace, r.job.Namespace
		}
	}
	for _, arg := range r.flags {
		if expand(arg, env) != expand(arg, r.public) {
			r.Missing = append(r.Missing, "the value in "+arg+", which may be secret")
		}
	}
	r.addEnvFile(env)
	return err
}

// addEnvFile adds the file for --env-file, which has no way to write a line break.
func (r *Replay) addEnvFile(env map[string]string) {
	var file []byte
	for _, name := range slices.Sorted(maps.Keys(env)) {
		if flag, ok := runflag.NameOfEnv(name); ok && !gitsource.IsLogin(name) && !r.repeats(flag, name) {
			continue
		}
		value := env[name]
		if strings.Contains(value, "\n") {
			var compact bytes.Buffer
			if json.Compact(&compact, []byte(value)) != nil {
				r.Missing = append(r.Missing, "the variable "+name+", which has a line break")
				continue
			}
			value = compact.String()
		}
		file = fmt.Appendf(file, "%s=%s\n", name, value)
	}
	r.files[envFile] = file
}

var reference = regexp.MustCompile(`\$\$|\$\([^)]*\)`)

// expand replaces $(NAME) and $$ as Kubernetes does. An unknown name stays.
func expand(text string, env map[string]string) string {
	return reference.ReplaceAllStringFunc(text, func(match string) string {
		if match == "$$" {
			return "$"
		}
		if value, ok := env[match[2:len(match)-1]]; ok {
			return value
		}
		return match
	})
}

package stackfile

import (
	"maps"
	"slices"

	"github.com/captf/captf-runner/cmd/captf/internal/relaunch"
)

// role says which commands take a key, among those that have its flag.
type role int

const (
	// A setting is for every such command.
	setting role = iota + 1
	// An access key decides what a Job runs with. A recovery takes it from the record: a pipeline starts one before any
	// review, and it writes the state.
	access
	// A kubeTarget names the context or the namespace of the stack.
	kubeTarget
	// A source names the root module. A stack has only one.
	source
	// An input belongs with the root module. A command that repeats the last apply takes it from the record instead.
	input
	// A check is for a plan or an apply, also with --recorded.
	check
)

// The keys that a file may have. Each is the long name of a flag, which alone defines its values and their meaning.
var roles = map[string]role{
	"context": kubeTarget, "namespace": kubeTarget,

	"file": source, "root": source, "module": source,

	"image": input, "include": input, "folder-name": input, "output-name": input, "sensitive-output": input,
	"var": input, VarFrom: input, "var-file": input, "pass-env": input, "backend-config": input, "workspace": input,

	"policy": check,

	"runner-image": access, "image-pull-policy": access, "image-pull-secret": access, "runtime": access,
	"service-account": access, "env-from-secret": access, "cli-config": access, "job-patch": access, "provider-cache": access,

	"cluster-name": setting, "memory": setting, "cpu": setting, "spot": setting,
	"lock-timeout": setting, "deadline": setting, "grace": setting, "wait-for-lock": setting, "retries": setting,
	"require-approval": setting, "answer-timeout": setting, "guard-deletes": setting, "on-unknown": setting,
	"parallelism": setting, "checkpoint": setting, "diff": setting, "receipts": setting,
}

func keys() []string { return slices.Sorted(maps.Keys(roles)) }

// lifting has the values that would take a safeguard away. Any commit can change the file, so only a person may give them.
var lifting = map[string]string{"require-approval": "false", "policy": "none", "on-unknown": "continue", "receipts": "false"}

// mayBeNone has the keys for which an empty value says that the stack has none. A plan or an apply drops such a setting
// of the last apply only if it is explicitly empty.
var mayBeNone = []string{"service-account", "env-from-secret", "pass-env", "job-patch", "backend-config", "workspace"}

func isPath(key, value string) bool { return relaunch.Flag{Name: key, Value: value}.NamesFile() }

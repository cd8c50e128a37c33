package stackfile

import (
	"maps"
	"slices"
	"strings"
)

// role says which commands take a key, among those that have its flag.
type role int

const (
	// A setting is for every such command.
	setting role = iota + 1
	// A place says where the stack is.
	place
	// A source names the root module. A stack has only one.
	source
	// An input belongs with the root module. A command that repeats the last apply takes it from the record instead.
	input
	// A check is for a plan or an apply, also with --recorded.
	check
)

// The keys that a file may have. Each is the long name of a flag, which alone defines its values and their meaning.
var roles = map[string]role{
	"context": place, "namespace": place,

	"file": source, "root": source, "module": source,

	"image": input, "include": input, "folder-name": input, "output-name": input, "sensitive-output": input,
	"var": input, "var-file": input, "pass-env": input, "backend-config": input, "workspace": input,

	"policy": check,

	"runner-image": setting, "image-pull-policy": setting, "image-pull-secret": setting, "runtime": setting,
	"service-account": setting, "env-from-secret": setting, "cli-config": setting, "cluster-name": setting,
	"memory": setting, "cpu": setting, "spot": setting, "job-patch": setting, "provider-cache": setting,
	"lock-timeout": setting, "deadline": setting, "grace": setting, "wait-for-lock": setting, "retries": setting,
	"require-approval": setting, "answer-timeout": setting, "guard-deletes": setting, "on-unknown": setting,
	"parallelism": setting, "checkpoint": setting, "diff": setting, "receipts": setting,
}

func keys() []string { return slices.Sorted(maps.Keys(roles)) }

// lifting has the values that would take a safeguard away. The file comes with a checkout, so only a person may give them.
var lifting = map[string]string{"require-approval": "false", "policy": "none", "on-unknown": "continue"}

// isPath reports whether a value names a file or a folder on this machine.
func isPath(key, value string) bool {
	if key == "backend-config" {
		return !strings.Contains(value, "=")
	}
	return slices.Contains([]string{"file", "include", "var-file", "job-patch", "cli-config"}, key)
}

// isVariable reports whether the values of a flag add to each other, wherever they are given, and the last one wins.
func isVariable(key string) bool { return key == "var" || key == "var-file" }

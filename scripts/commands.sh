#!/usr/bin/env bash
# commands.sh prints docs/reference/commands.md, from the help of the three commands.
set -euo pipefail
cd "$(dirname "$0")/.."
. scripts/env.sh

bin=$(mktemp -d)
trap 'rm -rf "$bin"' EXIT
go build -ldflags '-s -w' -o "$bin/" ./cmd/...
PATH=$bin:$PATH

section() { printf '\n%s\n\n```\n%s\n```\n' "$1" "$(cat -s | expand)"; } # HEADING, with the text on standard input

# Leaves out what the help of every command repeats.
own_help() {
	captf "$@" --help | sed -E -e '/^Global Flags:/,$d' -e '/^(Examples|Aliases):/,/^$/d' -e '/^(Usage|Flags):$/d' \
		-e '/^ +(-h, --help|--suffix|--no-headers|--cluster-name string)[ []/d' -e '/output format: json, yaml \(/d'
}

subcommands() { captf __complete "$@" "" 2>/dev/null | awk -F '\t' 'NF == 2 && $1 !~ /^(-|help$|completion$)/ { print $1 }'; }

# Prints the flags of all operations that `captf launch apply` lacks, each once.
other_launch_flags() {
	local op
	for op in "$@"; do own_help launch "$op" | sed "s/^/$op /"; done | awk '
		{ op = $1; sub(/^[a-z]+ /, "") }
		!/^  +(-|     )/ { isNew = 0 }
		match($0, /^  (-., |    )--[a-z-]+/) { isNew = !seen[substr($0, RSTART, RLENGTH)]++ && op != "apply" }
		isNew && op != last { print (last ? "\n" : "") op ":"; last = op }
		isNew'
}

captf_command() {
	local sub
	if ! captf "$@" --help | grep '^Available Commands:' >/dev/null; then
		own_help "$@" | section "### captf $*"
		return
	fi
	for sub in $(subcommands "$@"); do captf_command "$@" "$sub"; done
}

# Prints the options of each command of statesrv, but not the two that nearly all have.
statesrv_options() {
	local command
	for command in $(statesrv -h 2>&1 | sed -nE 's/^  ([a-z-]+) .*/\1/p'); do
		statesrv "$command" -h 2>&1 | sed -E -e '/^  -o format/,+1d' -e "/^    .holder's name/s/\".*\"/USER@HOST/" |
			sed -z -e 's/  -data directory\n[^\n]*without a server\n//' -e 's/^Usage[^\n]*\n$//'
	done
}

cat <<'END'
# Commands and flags

`make generate` writes this page from the help of [`captf-runner`](#captf-runner), [`captf`](#captf) and [`statesrv`](#statesrv).

It leaves out the flags that many commands share. In `captf`, `--suffix` names a state in place of STACK, `--cluster-name` is only for Cluster API, and `--no-headers`,
`-o json` and `-o yaml` are for programs. The commands of `statesrv` take `--data DIR` and `-o json`.
END

captf-runner help | section '## captf-runner'
captf-runner run --help=all | section '### captf-runner run'
captf-runner wrap --help | section '### captf-runner wrap'
captf-runner debug --help | section '### captf-runner debug'

captf --help | sed '/^Usage:/,$d' | section '## captf'
own_help launch | section '### captf launch'
own_help launch apply | section '### captf launch apply'
operations=$(subcommands launch | grep -vE '^(apply|attach|cancel)$')
# shellcheck disable=SC2086 # one word each
other_launch_flags apply $operations | section '### Further flags of the other operations'
captf_command launch attach
captf_command launch cancel
for command in $(subcommands | grep -vx launch); do captf_command "$command"; done

statesrv -h 2>&1 | section '## statesrv'
statesrv_options | section '### Options of statesrv'

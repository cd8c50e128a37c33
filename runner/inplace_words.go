package runner

import (
	"strings"

	"github.com/captf/captf-runner/internal/text/shell"
)

// inPlaceWords returns the words to replace in the messages of a run in place. Those messages are written for
// captf-runner run, whose flags and operations the caller of a runtime does not have. program is the runtime's name,
// and journal has the flags by which captf state recover finds the state's journal.
//
// TestAdviceInPlace fails for a message that needs another row.
func inPlaceWords(program string, journal []string) *strings.Replacer {
	recoverCommand := "captf state recover " + shell.Join(journal...)
	return strings.NewReplacer(
		" --replace", " -replace",
		" --target", " -target",
		" --refresh", " -refresh",
		" --lock-timeout", " -lock-timeout",
		" --backend-config or CAPTF_BACKEND_CONFIG", " the backend's settings",
		" --backend-config", " the backend",
		"--var-file: ", "-var-file: ",
		"--var: ", "-var: ",
		", or name another directory with --workdir", "",
		", or name a directory on another one with --workdir", "",
		"captf launch exec STACK --", program,
		"the command untaint with exec", program+" untaint",
		"with exec untaint", "with "+program+" untaint",
		"the operation refresh", program+" apply -refresh-only",
		"run the operation recover with", "run a plan with -out on",
		" and in the result", "",
		"or the operation recover", "or a plan with -out",
		"destroy or recover looks", "destroy or plan with -out looks",
		": releasing its lock first", "", // not every command does
		// That lock is all that keeps a runtime from erasing a damaged state.
		"the lock stays held: the next pod releases it, and so does the runtime's force-unlock", "the lock stays held: do not release it",
		"unless the launch was cancelled, ", "",
		", or approve another plan that has changes", "",
		"restore a backup with the operation restore, which keeps the damaged bytes",
		"run captf-runner run --op recover --unlock-stale on this state, which mends it if a killed apply has torn it",
		"--unlock-stale cannot work here: ", "",
		"; change that, or give --unlock-stale=false", "",
		"which deploy/rbac.yaml grants to the serviceAccountName captf-runner", "so give it a RoleBinding to the Role captf-runner of deploy/rbac.yaml, as docs/wrap.md shows",
		"captf doctor STACK", recoverCommand,
		"`captf state recover`", "`"+recoverCommand+"`",
	)
}

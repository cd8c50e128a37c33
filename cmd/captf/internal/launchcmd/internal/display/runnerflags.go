package display

import "strings"

const moreStorage = "give the pod more ephemeral storage with --job-patch"

// launchAdvice replaces the runner's advice about flags that captf launch does not have. The runner does not know
// which program shows its error, and the runner in an image may be of any release.
var launchAdvice = strings.NewReplacer(
	", or name it with --bin", ", or name another image with --image",
	", or name one with --providers", "",
	"make room, or name another directory with --workdir", moreStorage,
	"make room on its disk, or name a directory on another one with --workdir", moreStorage,
	", or name another directory with --workdir", "",
	", or name another with --workdir", "",
)

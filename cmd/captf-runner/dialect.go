package main

import (
	"errors"
	"os"
	"path/filepath"

	"github.com/captf/captf-runner/runner"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// The program name and the path of the plan key that the controller of CAPTF, the Cluster API provider for Terraform,
// assumes in its Jobs. Those Jobs get their result in the dialect result.CAPTF.
const (
	captfProgram = "runner"
	captfPlanKey = "/captf/plan-key/key"
)

// dialectOf returns the default of --dialect, from the name under which the program was started. CAPTF's controller
// does not know the flag, but always starts the program as "runner".
func dialectOf(program string) result.Dialect {
	if filepath.Base(program) == captfProgram {
		return result.CAPTF
	}
	return result.Native
}

type dialectFlag result.Dialect

func (d *dialectFlag) String() string { return string(*d) }

func (d *dialectFlag) Set(name string) error {
	switch name {
	case "native":
		*d = dialectFlag(result.Native)
	case string(result.CAPTF):
		*d = dialectFlag(result.CAPTF)
	default:
		return errors.New("use native or captf")
	}
	return nil
}

// translate adjusts the options to what the same command line means for CAPTF's controller, if o.Dialect is CAPTF.
// defaultKey is the file in which that controller mounts the key for plan hashes.
func translate(o runner.Options, defaultKey string) runner.Options {
	if o.Dialect != result.CAPTF {
		return o
	}
	if o.ExpectPlan != "" {
		o.GuardDeletes = false // to approve a plan is to approve its deletes
	}
	// With --guard-deletes, use the key only if it is mounted. Newer versions of CAPTF's controller need the hash of a
	// blocked plan to offer it for approval. Older ones mount no key for such an apply.
	_, errKey := os.Stat(defaultKey)
	wantsHash := o.Op == naming.Plan || o.ExpectPlan != "" || (o.GuardDeletes && errKey == nil)
	if o.PlanKeyFile == "" && !o.Local && wantsHash {
		o.PlanKeyFile = defaultKey
	}
	return o
}

// exitCodeIn converts an exit code of the runner for a dialect. CAPTF's controller knows only 0, 1 and 2, so it gets 1
// for any higher code.
func exitCodeIn(d result.Dialect, code int) int {
	if d == result.CAPTF && code > result.ExitUsage {
		return result.ExitFailed
	}
	return code
}

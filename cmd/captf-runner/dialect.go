package main

import (
	"errors"
	"os"
	"path/filepath"

	"github.com/captf/captf-runner/runner"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

// What the Jobs of CAPTF's controller take for granted. Their result is result.CAPTF.
const (
	captfProgram = "runner"
	captfPlanKey = "/captf/plan-key/key"
)

// dialectOf returns the default of --dialect: CAPTF's controller does not know the flag.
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

// translate returns the options that a command line in o.Dialect stands for. defaultKey is the file of the key for plan hashes.
func translate(o runner.Options, defaultKey string) runner.Options {
	if o.Dialect != result.CAPTF {
		return o
	}
	if o.ExpectPlan != "" {
		o.GuardDeletes = false // to approve a plan is to approve its deletes
	}
	// The newer manager can offer a blocked plan for approval only by its hash. The older one mounts no key for that apply.
	_, errKey := os.Stat(defaultKey)
	wantsHash := o.Op == naming.Plan || o.ExpectPlan != "" || (o.GuardDeletes && errKey == nil)
	if o.PlanKeyFile == "" && !o.Local && wantsHash {
		o.PlanKeyFile = defaultKey
	}
	return o
}

// exitCodeIn returns an exit code in a dialect. CAPTF knows only 0, 1 and 2.
func exitCodeIn(d result.Dialect, code int) int {
	if d == result.CAPTF && code > result.ExitUsage {
		return result.ExitFailed
	}
	return code
}

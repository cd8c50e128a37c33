package fold

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

const (
	asked = `time=2026-01-01T00:00:00Z level=WARN msg="asked to stop: the running step ends its work and saves the state" signal=terminated` + "\n"
	kill  = `time=2026-01-01T00:00:00Z level=INFO msg="killed a provider during an update, so that the state keeps the old values" provider=aws` + "\n"

	routine = `Initializing the backend...
Initializing provider plugins...
- Finding latest version of hashicorp/time...
`
	initialized = "OpenTofu has been successfully initialized!\n"
	warning     = "Warning: Incomplete lock file information for providers\n\nIt is about these:\n  - hashicorp/time\n"

	stop = `Interrupt received.
Please wait for OpenTofu to exit or data loss may occur.
Gracefully shutting down...
Stopping operation...
time_sleep.c: Creation errored after 6s
Error: Create time sleep error
  on main.tf line 11, with time_sleep.c

Original Error: context canceled
Error: execution halted
Error: local-exec provisioner error
  on main.tf line 6, with terraform_data.slow

Error running command 'echo begun; sleep 25': signal: killed. Output: begun

Error: waiting for the table: context canceled
  with aws_dynamodb_table.a
`
	refused  = "Error: no quota\n  on main.tf line 1, with vm.a\n\nAsk for more.\n"
	unsaved  = "Error: Failed to save state\n\nError saving state: context canceled\n"
	twice    = "Two interrupts received. Exiting immediately. Note that data loss may have occurred.\nError: operation canceled\n"
	silent   = "Error: Plugin did not respond\n  on main.tf line 1, with vm.a\n\nThe plugin failed to respond.\n"
	twoFails = "Error: two errors\n  on main.tf line 1, with vm.a\n\nno quota\ncontext canceled\n"
)

func folded(log string) (shown []string) {
	var l Log
	for line := range strings.Lines(log) {
		shown = append(shown, l.Line(strings.TrimSuffix(line, "\n"))...)
	}
	return append(shown, l.End()...)
}

func TestLog(t *testing.T) {
	for name, tt := range map[string]struct{ log, want string }{
		"an init":                          {"\n" + routine + "\n" + initialized + "\n", initialized},
		"an init with a warning":           {routine + warning + initialized, warning + initialized},
		"an init that fails":               {routine + refused, routine + refused},
		"an init that is killed":           {routine, routine},
		"a list outside of init":           {"- Using this\n", "- Using this\n"},
		"a stop":                           {asked + stop, asked},
		"a stop that is not the runner's":  {stop, stop},
		"a stop that a provisioner quotes": {"a.b: " + asked + stop, "a.b: " + asked + stop},
		"another error":                    {asked + stop + refused + "Error: execution halted\n", asked + refused},
		"a second cause in one error":      {asked + twoFails, asked + twoFails},
		"a warning":                        {asked + stop + warning, asked + warning},
		"a failed save":                    {asked + stop + unsaved, asked + unsaved},
		"a second signal":                  {asked + twice, asked + twice},
		"a provider that was killed":       {asked + kill + silent, asked + kill},
		"a provider that has crashed":      {asked + silent, asked + silent},
	} {
		if got := strings.Join(folded(tt.log), "\n") + "\n"; got != tt.want {
			t.Errorf("%s: got\n%s\nwant\n%s", name, got, tt.want)
		}
	}
}

func TestUnknownLinesAreNeverFolded(t *testing.T) {
	known := slices.Collect(strings.Lines(asked + kill + routine + initialized + stop + silent))
	unknown := []string{"no quota\n", "Warning: no quota\n", "Error: no quota\n", "level=WARN msg=\"no quota\"\n"}
	random := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		var log strings.Builder
		for range 12 {
			log.WriteString(known[random.IntN(len(known))])
		}
		lines := slices.Collect(strings.Lines(log.String()))
		text := strings.Join(slices.Insert(lines, random.IntN(len(lines)+1), unknown[random.IntN(len(unknown))]), "")
		if !strings.Contains(strings.Join(folded(text), "\n"), "no quota") {
			t.Fatalf("the line with the quota is folded in\n%s", text)
		}
	}
}

//go:build integration

package launch

import (
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/captf/captf-runner/internal/test/mototest"
	"github.com/captf/captf-runner/internal/test/tools"
)

var update = flag.Bool("update", false, "write the doctor's screens to testdata/doctor")

// maxChanges is how many commands that change something an incident may take.
const maxChanges = 3

// incident is a row of [TestOnCall].
type incident struct {
	// cause leads to the incident, as the person who has launched the run.
	cause func(*shift)
	// answer has words of the sentence whose command the person picks, if there is a choice.
	answer string
	// byHand is what the person does outside captf after the first screen that has the words of when.
	when   string
	byHand func(*shift)
	// check looks at the objects afterwards.
	check func(*shift)
	// slow leaves the row to make full.
	slow bool
}

// shift is a repository with the root envs/shop, and the person on call for it.
type shift struct {
	*person
	world string // the folder of the test provider's files and gates
	// workloads is the namespace of a root with Kubernetes objects, and cloud the simulator of one with aws.
	workloads string
	cloud     *mototest.Cloud
	// saidLast is what the last command that has failed printed.
	saidLast string
	// again creates the plain Job again, if the incident is that of one.
	again func()
}

// TestOnCall settles each incident as somebody would who has only the doctor's screen. The files in testdata/doctor
// have those screens without the findings that are ok.
func TestOnCall(t *testing.T) {
	t.Parallel()
	for name, row := range incidents {
		if row.slow && testing.Short() {
			continue
		}
		t.Run(name, func(t *testing.T) {
			eachRuntime(t, "", func(s *site) {
				sh := s.newShift()
				row.cause(sh)
				sh.wantScreens(name, sh.settle(row))
				row.check(sh)
			})
		})
	}
}

func (s *site) newShift() *shift {
	sh := &shift{person: s.newPerson()}
	sh.cwd = s.TempDir()
	s.dir = filepath.Join(sh.cwd, "envs", "shop")
	s.check(os.MkdirAll(s.dir, 0o700))
	sh.world = s.newWorld("")
	sh.git("init")
	return sh
}

func (sh *shift) git(args ...string) {
	cmd := exec.CommandContext(sh.Context(), "git", append([]string{"-C", sh.cwd, "-c", "user.name=ann", "-c", "user.email=ann@example.test"}, args...)...)
	if out, err := cmd.CombinedOutput(); err != nil {
		sh.Fatalf("git %s: %v\n%s", args, err, out)
	}
}

// commit replaces the root, in which WORLD stands for that folder.
func (sh *shift) commit(root string) {
	sh.write("main.tf", strings.ReplaceAll(root, "WORLD", sh.world))
	sh.git("add", ".")
	sh.git("commit", "--message=change")
}

// run launches an operation on the root, and returns the hash that it has printed.
func (sh *shift) run(code int, op string, flags ...string) (hash string) {
	sh.Helper()
	said := sh.wantSaid("captf launch "+inScript(op+" prod --image stock -f envs/shop "+strings.Join(flags, " ")), code)
	if code != 0 {
		sh.saidLast = said
	}
	return planHash.FindString(said)
}

// approve plans the root, and returns the flags that apply that plan.
func (sh *shift) approve(flags ...string) string {
	return strings.Join(append(flags, "--approve", sh.run(0, "plan", flags...)), " ")
}

// settle pastes what the doctor prints until no person is needed, and returns the screens.
func (sh *shift) settle(row incident) (screens string) {
	changes := 0
	for range 2 * maxChanges {
		screen, code := sh.paste("captf doctor prod")
		waits := regexp.MustCompile(`"waitsFor": "(\w+)"`).FindStringSubmatch(sh.wantSaid("captf status -o json", 0))
		if (code != 0) != (waits != nil) {
			sh.Fatalf("the doctor exits with %d, and status waits for %q", code, waits)
		}
		if code == 0 {
			return screens
		}
		screen = withoutFine(screen)
		screens += "$ captf status\nWAITS FOR " + waits[1] + "\n$ captf doctor prod\n" + screen
		sh.wantSameAdvice(screen)
		if row.byHand != nil && strings.Contains(screen, row.when) {
			row.byHand(sh)
			row.byHand = nil
			screens += "# The person does by hand what the screen says.\n"
		}
		for _, command := range pick(screen, row.answer) {
			if isChange.MatchString(command) {
				changes++
			}
			said, code := sh.paste(command)
			screens += "$ " + command + "\n"
			if code == 0 && strings.HasPrefix(command, "captf state recover") { // the next screen must not ask again
				break
			}
			if code == 0 {
				continue
			}
			if !announces.MatchString(screen) {
				sh.Fatalf("%s is refused, which the screen has not announced:\n%s", command, screens)
			}
			sh.saidLast = said
			screens += "# It stops, as announced.\n"
			break
		}
		if createsAgain.MatchString(screen) {
			changes++
			sh.again()
			screens += "# The person creates the Job again.\n"
		}
		screens += "\n"
		if changes > maxChanges {
			break
		}
	}
	sh.Fatalf("the advice does not converge within %d changes:\n%s", maxChanges, screens)
	return ""
}

var (
	isChange = regexp.MustCompile(`launch (apply|destroy|recover|exec)|--import|--dismiss|helm rollback`)
	// createsAgain does not match while there is a question, after whose answer the person asks the doctor again.
	createsAgain = regexp.MustCompile(`(itself,|Then) create the Job again\.`)
	announces    = regexp.MustCompile(`stops with a question|stops and needs a new approval`)
	// isChoice matches a command that is one of several answers, or its sentence.
	isChoice    = regexp.MustCompile(`--import|--dismiss|untaint|instead`)
	planHash    = regexp.MustCompile(`p3:[0-9a-f]{64}`)
	commandLine = regexp.MustCompile(`(?m)^ +-> (.*)$`)
)

// pick returns the commands of a screen, without the answers whose sentences lack these words.
func pick(screen, answer string) (commands []string) {
	sentence := ""
	for line := range strings.Lines(screen) {
		m := commandLine.FindStringSubmatch(line)
		switch {
		case m == nil:
			sentence = line
		case strings.HasPrefix(m[1], "kubectl logs"): // these pods have no kubelet
		case strings.HasPrefix(m[1], "captf doctor"): // the next screen
		case !isChoice.MatchString(sentence+line) || (answer != "" && strings.Contains(sentence, answer)):
			commands = append(commands, m[1])
		}
	}
	return commands
}

// wantSameAdvice checks that the launch which has just stopped has advised nothing but what the doctor does.
func (sh *shift) wantSameAdvice(screen string) {
	for _, command := range commandLine.FindAllStringSubmatch(sh.saidLast, -1) {
		if !strings.Contains(screen, "-> "+command[1]+"\n") {
			sh.Errorf("the launch has advised %s, and the doctor says\n%s", command[1], screen)
		}
	}
	sh.saidLast = ""
}

// withoutFine returns the findings of a screen that are not ok.
func withoutFine(screen string) (kept string) {
	parts := strings.Split(screen, "\n\n")
	isFine := false
	for line := range strings.Lines(parts[1] + "\n") {
		if !strings.HasPrefix(line, " ") {
			isFine = strings.HasPrefix(line, "ok ")
		}
		if !isFine {
			kept += line
		}
	}
	return kept
}

// wantScreens compares the screens with the row's file, apart from what differs from run to run.
func (sh *shift) wantScreens(name, screens string) {
	screens = strings.ReplaceAll(screens, sh.world, "/world")
	screens = regexp.MustCompile(sh.object.Namespace+`\b`).ReplaceAllString(screens, "infra")
	if sh.workloads != "" {
		screens = strings.ReplaceAll(screens, sh.workloads, "shop")
	}
	screens = regexp.MustCompile(`system:serviceaccount:[^,) ]+`).ReplaceAllString(screens, "ann")
	screens = regexp.MustCompile(`\b(\d+[sm])+ ago`).ReplaceAllString(screens, "12m ago")
	screens = regexp.MustCompile(`AKIA\w+`).ReplaceAllString(screens, "AKIAEXAMPLE")
	screens = regexp.MustCompile(`(captf-c-prod-\w+-a\d+)-[0-9a-f]+`).ReplaceAllString(screens, "$1")
	screens = regexp.MustCompile(`\d{4}-[\d-]+T[\d:]+Z`).ReplaceAllString(screens, "2026-01-01T12:00:00Z")
	screens = plainName.ReplaceAllString(screens, "$1")
	screens = lettered(screens, planHash, "p3:")
	screens = lettered(screens, regexp.MustCompile(`commit [0-9a-f]{8}`), "commit ")
	file := filepath.Join(tools.Root(sh), "e2e", "launch", "testdata", "doctor", strings.ReplaceAll(name, " ", "-")+".txt")
	if *update {
		sh.check(os.WriteFile(file, []byte(screens), 0o644))
	}
	want, err := os.ReadFile(file)
	sh.check(err)
	if diff := cmp.Diff(string(want), screens); diff != "" {
		sh.Errorf("%s is not what a person sees; if that is meant, run this test with -update (-file +seen):\n%s", file, diff)
	}
}

// lettered replaces the first thing that matches with aaaaaaaa wherever it stands, the second with bbbbbbbb, and so on.
func lettered(text string, pattern *regexp.Regexp, prefix string) string {
	var seen []string
	return pattern.ReplaceAllStringFunc(text, func(match string) string {
		if !slices.Contains(seen, match) {
			seen = append(seen, match)
		}
		return prefix + strings.Repeat(string(rune('a'+slices.Index(seen, match))), 8)
	})
}

package e2e

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/test/tools"
)

// reported is a failure that users of similar tools have reported in public, with the tests that
// show that it does not happen here.
type reported struct {
	source string // a thread about it on GitHub
	says   string
	tests  []string // each as FOLDER.NAME
}

// cases are the reported failures, by section.
var cases = []reported{
	// Stale locks
	{"flux-iac/tofu-controller#250", "the lock of a pod that is gone stays for days", []string{"runner/lock.TestKilledRun", "runner/launch.TestPassLocks", "e2e/lock.TestForceUnlock"}},
	{"flux-iac/tofu-controller#1190", "a declared force-unlock does nothing and says nothing", []string{"e2e/lock.TestForceUnlock"}},
	{"flux-iac/tofu-controller#773", "an object that is made anew does not own its old lock", []string{"runner/state/chunks.TestAdopt", "runner/state/chunks.TestAdoptHeldLock"}},
	{"opentofu/opentofu#2997", "age is taken for a reason", []string{"runner/lock.TestJudge", "runner/lock.TestCheckLive"}},
	{"padok-team/burrito#238", "a release fails when the lock is gone already", []string{"runner/lock.TestRelease", "runner/lease.TestLeave", "runner/state/chunks.TestDelete", "runner/lock.TestReleaseLive"}},
	{"appvia/terranetes-controller#55", "locking was switched off", []string{"e2e/lock.TestTwoAppliesAtOnce", "e2e/lock.TestLockWait"}},
	{"hashicorp/terraform#28693", "a stale plan leaves its lock", []string{"e2e/lock.TestStalePlan", "e2e/signal.TestKilledChild"}},
	{"Ferlab-Ste-Justine/cqdg-project#255", "an old run holds the lock for days", []string{"e2e/signal.TestDeadlineAndLock"}},
	{"opentofu/opentofu#3798", "a cancelled run does not know its lock", []string{"e2e/signal.TestKilledChild", "e2e/signal.TestHungCluster"}},
	// Signals
	{"flux-iac/tofu-controller#481", "a child is killed at once, whatever its grace period", []string{"e2e/signal.TestSignalDrains", "e2e/signal.TestSignalLongDrain"}},
	{"flux-iac/tofu-controller#531", "a signal is not passed on", []string{"e2e/signal.TestSignalDrains", "e2e/signal.TestSignalIsObeyed"}},
	{"crossplane-contrib/provider-terraform#225", "the wrapper ends before its child", []string{"e2e/signal.TestSignalDrains", "e2e/signal.TestSignalFromTerminal"}},
	{"gardener/gardener-extension-provider-aws#120", "SIGKILL at the end of the grace period, and nothing is stored", []string{"e2e/signal.TestLadder", "e2e/rescue.TestRescueInsideBudget", "e2e/signal.TestHungStateServer"}},
	{"gardener-attic/gardener-extensions#426", "a second pod overwrites the state of the first", []string{"e2e/signal.TestSignalAndSecondRun"}},
	{"runatlantis/atlantis#1482", "an idle run uses up the grace period", []string{"e2e/signal.TestSignalWhileIdle"}},
	{"kinvolk/lokomotive#560", "an interrupt in init is ignored", []string{"e2e/signal.TestSignalInInit"}},
	{"mattrobinsonsre/terrapod#430", "a killed run reads as one without changes", []string{"e2e/signal.TestKilledBetweenSteps", "e2e/signal.TestKilledRunner", "runner/result.TestOpenEmptiesAnOldResult"}},
	{"vendor's support article", "repeated cancels hang the agent", []string{"e2e/signal.TestSignalDrains", "e2e/lock.TestSignalsToTheEnd"}},
	{"hashicorp/hcp-terraform-operator#372", "a fixed grace period", []string{"e2e/signal.TestSignalWhileIdle", "e2e/signal.TestLadder", "runner/runtime.TestLadder"}},
	// State that could not be saved
	{"hashicorp/terraform#24294", "a recovery push is refused because it is not locked", []string{"e2e/rescue.TestRescueByPush", "runner/statesrv.TestProtocol"}},
	{"opentofu/opentofu#1710", "an empty state is written", []string{"runner/statesrv.TestProtocol", "runner/statesrv.TestRuntimeAppliesAfterARestore", "e2e/operations.TestWrongPassphrase"}},
	{"appvia/terranetes-controller#1380", "a failing plan replaces the state", []string{"e2e/operations.TestFailureLeavesStateAlone"}},
	// The kubernetes backend
	{"hashicorp/terraform#33995", "a suffix that ends in a number", []string{"runner/state.TestSuffixThatEndsInANumber"}},
	{"flux-iac/tofu-controller#1774", "changed labels give an empty state", []string{"e2e/operations.TestChangedLabels", "runner/state/chunks.TestChangedLabels"}},
	{"hashicorp/terraform#33949", "a state without its labels is not found", []string{"runner/state/chunks.TestChangedLabels", "runner/state/chunks.TestHiddenPart"}},
	{"GalleyBytes/terraform-operator#72", "the namespace is default", []string{"e2e/operations.TestNamespaceOfThePod", "e2e/operations.TestInCluster"}},
	{"kubevela/terraform-controller#17", "no right to Leases", []string{"e2e/lock.TestForbidden"}},
	{"hashicorp/terraform#21830", "maps in -backend-config are torn", []string{"e2e/operations.TestBackendConfigQuoting"}},
	{"flux-iac/tofu-controller#271", "a plan does not fit into a Secret", []string{"e2e/operations.TestLargePlan"}},
	{"kubevela/terraform-controller#266", "a conflict is a permanent error", []string{"runner/state/chunks.TestAdoptBetween", "runner/state/chunks.TestAdoptUnderWriters", "runner/lock.TestRelease", "runner/lock.TestReleaseLive"}},
	// force-unlock
	{"hashicorp/terraform#17328", "a lock ID must be a number", []string{"e2e/lock.TestForceUnlockByNumber"}},
	{"hashicorp/terraform#23846", "a local state cannot be unlocked", []string{"e2e/lock.TestForceUnlockOnLocalBackend"}},
	{"opentofu/opentofu#2132", "no lock info to read", []string{"e2e/lock.TestForceUnlockOnBucket"}},
	{"hashicorp/terraform#19296", "an unlock fails and no ID is shown", []string{"e2e/lock.TestUnlockRefused"}},
	{"cloudposse/atmos#800", "what comes before force-unlock needs the lock", []string{"e2e/lock.TestForceUnlock"}},
	{"leg100/otf#334", "a lock whose holder nobody sees", []string{"runner/statesrv.TestProtocol", "runner/statesrv/cli.TestScripts"}},
	// Environment
	{"hashicorp/terraform#26127", "TF_WORKSPACE picks another state", []string{"e2e/input.TestHostileEnvironment"}},
	{"upbound/provider-terraform#40", "workspaces not supported", []string{"e2e/input.TestHostileEnvironment"}},
	{"hashicorp/terraform#17094", "TF_CLI_ARGS breaks helper commands", []string{"e2e/input.TestHostileEnvironment"}},
	{"flux-iac/tofu-controller#1297", "a run is refused for a variable", []string{"e2e/input.TestHostileEnvironment"}},
	{"hashicorp/terraform#23064", "TF_DATA_DIR splits the steps", []string{"e2e/input.TestHostileEnvironment"}},
	// Lock waiting
	{"hashicorp/terraform#31256", "-lock-timeout is ignored", []string{"e2e/lock.TestLockWait", "runner/statesrv.TestRuntimeWaitsForTheLock", "e2e/stores.TestCommands"}},
	{"opentofu/opentofu#2004", "a refusal shows the caller's own lock", []string{"runner/statesrv.TestRuntimeWaitsForTheLock", "runner/statesrv.TestLockInfoComesBackAsItWasSent"}},
	{"hashicorp/terraform#27670", "a backend ignores -lock-timeout", []string{"e2e/lock.TestLockTimeoutIgnored", "e2e/lock.TestLockWithoutInfo"}},
	{"hashicorp/terraform-exec#506", "init does not wait", []string{"e2e/lock.TestInitWaits"}},
	// init
	{"hashicorp/terraform#31341", "a registry that flakes fails the run", []string{"e2e/operations.TestInitIsRepeated", "e2e/operations.TestRegistryDecidesAboutRetries", "e2e/operations.TestOnlyInitIsRepeated"}},
	{"hashicorp/terraform#31964", "a shared cache is busy or torn", []string{"e2e/operations.TestManyRunsOnOneMirror", "e2e/operations.TestBusyBinary"}},
	{"hashicorp/terraform#32099", "a reused directory has another backend", []string{"e2e/operations.TestReusedDirectory"}},
	// Results
	{"kubevela/terraform-controller#383", "a failure is known by its colour", []string{"e2e/report.TestColourDecidesNothing", "e2e/lock.TestLockInfoIsPrintable", "e2e/report.TestColourOfProvider"}},
	{"operator-framework/operator-controller#2169", "a long message keeps the status from being written", []string{"runner/state.TestReadableBounded", "runner/state/chunks.TestConditionFits"}},
	{"flux-iac/tofu-controller#239", "sensitive outputs are printed", []string{"e2e/report.TestSensitiveValues", "e2e/report.TestNoSecretIsShown"}},
	{"gruntwork-io/terragrunt#1470", "exit 2 is a failure", []string{"e2e/report.TestPlanWithChangesSucceeds"}},
	{"kubevela/terraform-controller#361", "a permanent error is tried for ever", []string{"e2e/report.TestExitCodes"}},
	{"appvia/terranetes-controller#1295", "a retry is taken for the failure before it", []string{"runner/state.TestRetryNonce", "runner/launch.TestDecide", "runner/launch.TestPassRetries"}},
	// The state server
	{"nimbolus/terraform-backend#7", "a state is taken with a wrong lock ID, or none", []string{"runner/statesrv.TestProtocol", "runner/statesrv.TestMayWrite", "e2e/stores.TestRobbedApply"}},
	{"gitlab-org/gitlab#344085", "a conflict is a 500", []string{"runner/statesrv.TestProtocol", "runner/statesrv.TestOneOfManyWritesASerial", "e2e/stores.TestTwoServers"}},
	{"gitlab-org/gitlab#356798", "a LOCK without a body is a 500", []string{"runner/statesrv.TestProtocol", "runner/statesrv.TestParseLockInfo"}},
	{"hashicorp/terraform#32731", "201 and 204 are errors for the client", []string{"runner/statesrv.TestProtocol", "e2e/stores.TestCommands"}},
	{"volvo-cars/terraform-vault-backend#8", "LOCK and UNLOCK do not pass", []string{"runner/statesrv.TestProtocol", "e2e/stores.TestCommands"}},
	{"hashicorp/terraform#32614", "a stale plan over serial 0", []string{"runner/statesrv.TestProtocol", "runner/statesrv.TestFollows"}},
	{"hashicorp/terraform#7026", "an unrelated state over an existing one", []string{"runner/statesrv.TestProtocol", "runner/statesrv.TestFollows", "e2e/stores.TestCommands"}},
	{"opentofu/opentofu#2218", "one state's lock blocks another", []string{"runner/statesrv.TestProtocol", "runner/statesrv.TestManyNewStates"}},
	{"hashicorp/terraform#16630", "a lost answer locks its own client out", []string{"runner/statesrv.TestProtocol", "runner/statesrv.TestLostAnswers"}},
	{"hashicorp/terraform#19619", "a fault that passes ends the run", []string{"runner/statesrv.TestFaultsOfTheStore", "runner/statesrv.TestFullDisk"}},
	{"webhippie/terrastate#16", "an unknown state is 200 and text", []string{"runner/statesrv.TestProtocol"}},
	{"hashicorp/terraform#36155", "an unlock overtakes an upload", []string{"runner/statesrv.TestUnlockWaitsForTheUpload"}},
	// Seen in the code of other tools
	{"other servers", "two names are joined to one", []string{"runner/statesrv.TestProtocol"}},
	{"other servers", "a lock is passed over, or freed by anybody", []string{"runner/statesrv.TestProtocol", "runner/statesrv.TestMayWrite", "runner/statesrv.TestMayUnlock"}},
	{"other servers", "a lock expires during an apply", []string{"runner/statesrv.TestLocksDoNotExpire"}},
	{"other wrappers", "a long line hides what comes after it", []string{"e2e/report.TestLongLine", "runner/runtime.TestLines"}},
	{"other wrappers", "parts of a state and its lock outlive it", []string{"runner/state/chunks.TestDelete", "runner/state/chunks.TestDeleteRefuses"}},
	{"other wrappers", "a fixed wait after an interrupt", []string{"e2e/signal.TestSignalLongDrain"}},
}

// TestCasesHaveTests fails if the test of a case no longer exists.
func TestCasesHaveTests(t *testing.T) {
	root := tools.Root(t)
	tests := map[string]map[string]bool{} // by folder
	for _, c := range cases {
		for _, name := range c.tests {
			dir, function, _ := strings.Cut(name, ".")
			if tests[dir] == nil {
				tests[dir] = testFunctions(t, filepath.Join(root, dir))
			}
			if !tests[dir][function] {
				t.Errorf("%s (%s): there is no %s in %s", c.source, c.says, function, dir)
			}
		}
	}
}

// testFunctions returns the names of the tests in a folder.
func testFunctions(t *testing.T, dir string) map[string]bool {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(dir, "*_test.go"))
	if err != nil {
		t.Fatal(err)
	}
	names := map[string]bool{}
	for _, path := range files {
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for _, decl := range file.Decls {
			if f, ok := decl.(*ast.FuncDecl); ok && f.Recv == nil && strings.HasPrefix(f.Name.Name, "Test") {
				names[f.Name.Name] = true
			}
		}
	}
	return names
}

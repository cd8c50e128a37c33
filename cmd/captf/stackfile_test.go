package main

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/captf/captf-runner/cmd/captf/internal/inventory"
	"github.com/captf/captf-runner/cmd/captf/internal/relaunch"
	"github.com/captf/captf-runner/cmd/captf/internal/stackfile"
	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/runner/naming"
)

const twoStacks = `defaults:
  image: example.com/tofu:1
  file: infra
  var: team=a
stacks:
  stage:
    namespace: infra-stage
    var-file: envs/stage.tfvars
  prod:
    context: prod
    namespace: infra-prod
    var-file: [envs/prod.tfvars]
    env-from-secret: [aws-prod]
    require-approval: True
    policy: /policy
    deadline: 3h
  no:
    root: /src
    var: []
  1.10:
`

// inRepository makes a new repository with this stack file the current folder, and returns its top.
func inRepository(t testing.TB, text string) string {
	top := filepath.Join(t.TempDir(), "clone")
	for name, content := range map[string]string{".git/config": "", "captf.yaml": text, "infra/main.tf": "", "envs/prod.tfvars": "", "../outside": ""} {
		filetest.Put(t, filepath.Join(top, name), content)
	}
	t.Chdir(top)
	return top
}

// supply returns the flags that the stack file adds to a command line, or else the error.
func supply(line string) (added, notes string) {
	var out strings.Builder
	a := &app{name: "captf", streams: streams{ErrOut: &out}, flags: newConfigFlags()}
	typed := strings.Fields(line)
	c, _, _ := a.newRootCommand().Find(typed)
	args, err := a.withStackFile(c, typed)
	if err != nil {
		return "error: " + err.Error(), out.String()
	}
	isOwnName := func(arg string) bool { return strings.HasPrefix(arg, "--stack-file=") }
	return strings.Join(slices.DeleteFunc(args[:len(args)-len(typed)], isOwnName), " "), out.String()
}

func TestEachCommandTakesItsKeysFromTheStackFile(t *testing.T) {
	inRepository(t, twoStacks)
	const (
		kubeTarget = "--context=prod --namespace=infra-prod"
		root       = "--image=example.com/tofu:1 --file=infra --var=team=a "
		inputs     = root + kubeTarget + " --var-file=envs/prod.tfvars --env-from-secret=aws-prod"
		recorded   = kubeTarget + " --env-from-secret=aws-prod"
	)
	job, _ := naming.JobName(naming.Object{Kind: naming.Cluster, Namespace: "infra-prod", Name: "prod"}, naming.Apply, 1, "", "")
	for line, want := range map[string]string{
		"launch apply prod":                 inputs + " --require-approval=true --policy=/policy --deadline=3h",
		"launch plan tc/prod":               inputs + " --policy=/policy --deadline=3h",
		"launch plan prod --var team=b":     inputs + " --policy=/policy --deadline=3h",
		"launch plan prod --deadline 1h":    inputs + " --policy=/policy",
		"launch plan prod --recorded":       recorded + " --policy=/policy --deadline=3h",
		"launch plan prod --destroy":        recorded + " --deadline=3h",
		"launch destroy prod":               recorded + " --require-approval=true --deadline=3h",
		"launch drift prod":                 recorded + " --deadline=3h",
		"launch recover prod":               kubeTarget + " --deadline=3h",
		"launch exec prod -- state list":    recorded + " --deadline=3h",
		"launch exec stage -f infra -- a":   "--image=example.com/tofu:1 --var=team=a --namespace=infra-stage --var-file=envs/stage.tfvars",
		"launch apply no":                   "--image=example.com/tofu:1 --root=/src",
		"launch apply 1.10 -n any":          strings.TrimSpace(root),
		"launch attach " + job:              kubeTarget,
		"launch cancel prod":                kubeTarget,
		"status prod":                       kubeTarget,
		"status prod -n other":              "--context=prod",
		"logs prod 1a2b":                    kubeTarget,
		"output prod":                       kubeTarget,
		"doctor prod":                       kubeTarget,
		"debug prod":                        kubeTarget,
		"plan show prod":                    kubeTarget,
		"state pull prod@3":                 kubeTarget,
		"state diff old.tfstate prod":       kubeTarget,
		"state forget prod -n infra-prod":   "--context=prod",
		"status old":                        "",
		"launch destroy old -n infra":       "",
		"launch destroy old":                `error: captf.yaml has no stack "old", and its stacks have namespaces of their own`,
		"launch plan old --destroy":         "",
		"status workspace/prod":             "",
		"state ls":                          "",
		"launch apply x --stack-file none":  "",
		"launch apply prod --help":          "",
		"launch plan 1.10 -f envs":          "--image=example.com/tofu:1 --var=team=a",
		"launch apply 1.10 -f ./infra/":     "--image=example.com/tofu:1 --var=team=a",
		"launch apply prdo":                 `error: captf.yaml has no stack "prdo" (did you mean prod?): add it there, or give --stack-file=none`,
		"launch plan new":                   `error: captf.yaml has no stack "new"`,
		"launch apply prod -n infra-stage":  "error: captf.yaml:11: prod has namespace: infra-prod, but the command has --namespace infra-stage",
		"launch destroy prod --context dev": "error: captf.yaml:10: prod has context: prod, but the command has --context dev",
		"launch apply prod -f envs":         "error: captf.yaml:3: prod has file: infra, but the command has --file envs",
		"launch apply prod --root /src":     "error: captf.yaml:3: prod has file: infra, but the command has --root /src",
		"state purge prod -n other":         "error: captf.yaml:11:",
		"state diff stage prod":             "error: captf.yaml has stage and prod in different contexts or namespaces",
	} {
		got, notes := supply(line)
		if got != want && !(strings.HasPrefix(want, "error") && strings.HasPrefix(got, want)) {
			t.Errorf("%s:\n got %s\nwant %s", line, got, want)
		}
		if strings.HasPrefix(got, "--") != strings.HasPrefix(notes, "using captf.yaml: context ") || strings.Count(notes, "\n") > 1 {
			t.Errorf("%s says %q", line, notes)
		}
	}
}

func TestEachCommandThatNamesAStackDeclaresItsUse(t *testing.T) {
	var changing []string
	var check func(*cobra.Command)
	check = func(c *cobra.Command) {
		use, _ := stackfile.Declared(c.Annotations)
		if namesStack := strings.Contains(c.Use, "STACK") || strings.Contains(c.Use, "SOURCE"); namesStack != (use != "") {
			t.Errorf("%s has the use %q: see stackfile.Use", c.UseLine(), use)
		}
		if use == stackfile.Changes {
			changing = append(changing, c.Name())
		}
		for _, sub := range c.Commands() {
			check(sub)
		}
	}
	check(newTree())
	const want = "apply cancel destroy drift exec recover refresh restore release backup forget purge push recover"
	if got := strings.Join(changing, " "); got != want {
		t.Errorf("the commands that may not contradict the file:\n got %s\nwant %s", got, want)
	}
}

func TestListThatWouldDropAnInheritedValueIsRefused(t *testing.T) {
	inRepository(t, "")
	for _, row := range []struct{ shared, own, want string }{
		{"var-file: common.tfvars", "var-file: prod.tfvars", "write var-file: [common.tfvars, prod.tfvars]"},
		{"var: [team=a, size=1]", `var: "size=[2]"`, `write var: [team=a, "size=[2]"]`},
		{"env-from-secret: stage", "env-from-secret: prod", "would drop stage, which it gets from line 1: take that out of the shared defaults or anchor"},
		{"backend-config: [dynamodb_table=locks, key=a]", "backend-config: key=b", "write backend-config: [dynamodb_table=locks, key=b]"},
		{"pass-env: A", "pass-env: B", "write pass-env: [A, B]"},

		{"var-file: common.tfvars", "var-file: [./common.tfvars, prod.tfvars]", "--var-file=common.tfvars --var-file=prod.tfvars"},
		{"var: size=1", "var: [size=2, team=a]", "--var=size=2 --var=team=a"},
		{"backend-config: key=a", "backend-config: key=b", "--backend-config=key=b"},
		{"var-file: common.tfvars", "var-file: []", ""},
		{"service-account: admin", `service-account: ""`, ""},
		{"env-from-secret: stage", "env-from-secret: ", ""},
		{"deadline: 1h", "deadline: 2h", "--deadline=2h"},
	} {
		for _, layout := range []string{
			"defaults: {%s}\nstacks: {stage, prod: {%s}}",
			"stacks: {stage: &a {%s}, prod: {<<: *a, %s}}",
			"stacks: {stage: &a {%s}, b: &b {%s}, prod: {<<: [*b, *a]}}",
			"defaults: {%s}\nstacks: {stage, b: &b {%s}, prod: *b}",
		} {
			text := fmt.Sprintf(layout, row.shared, row.own)
			filetest.Put(t, "captf.yaml", text)
			got, _ := supply("launch plan prod")
			isRefused := strings.HasPrefix(got, "error: captf.yaml:")
			if isRefused != strings.Contains(row.want, ": ") || isRefused && !strings.Contains(got, row.want) || !isRefused && got != row.want {
				t.Errorf("%s\n got %s\nwant %s", text, got, row.want)
			}
			for _, line := range []string{"launch plan stage", "launch drift prod", "status prod"} {
				if got, _ := supply(line); strings.HasPrefix(got, "error") {
					t.Errorf("%s\n%s: %s", text, line, got)
				}
			}
		}
	}
}

func TestTypedBackendConfigAddsToTheFiles(t *testing.T) {
	inRepository(t, "stacks: {prod: {backend-config: bucket=a, env-from-secret: aws}}")
	if got, _ := supply("launch plan prod --backend-config key=b --env-from-secret other"); got != "--backend-config=bucket=a" {
		t.Errorf("the file adds %s", got)
	}
}

func TestAnchorHasAKeyOfItsOwn(t *testing.T) {
	inRepository(t, "")
	for top, want := range map[string]string{
		"x-common: &common {image: a}":                  "--image=a",
		"common: &common {image: a}":                    "anchors such as x-common: &common",
		"x-other: {}\nx-common: &common {image: a}":     `unknown key "x-other"`,
		"x-common: &common {image: a, receipts: false}": "would lift a safeguard",
	} {
		filetest.Put(t, "captf.yaml", top+"\nstacks: {prod: {<<: *common}}")
		if got, _ := supply("launch plan prod"); !strings.Contains(got, want) {
			t.Errorf("%s: %s", top, got)
		}
	}
}

func TestAliasesExpandOnlyUpToALimit(t *testing.T) {
	inRepository(t, "")
	for levels, want := range map[int]string{3: "--image=a", 30: "the aliases expand to more than 4 MiB"} {
		text := "stacks:\n  s0: &s0 {image: a}\n"
		for i := range levels {
			text += fmt.Sprintf("  s%d: &s%[1]d {<<: [*s%d, *s%[2]d, *s%[2]d]}\n", i+1, i)
		}
		filetest.Put(t, "captf.yaml", text)
		if got, _ := supply("launch plan s3"); !strings.HasSuffix(got, want) {
			t.Errorf("with %d levels: %s", levels, got)
		}
	}
}

func TestMisspelledStackFileIsNamed(t *testing.T) {
	inRepository(t, twoStacks)
	filetest.Put(t, "captf.yml", twoStacks)
	program{}.run(t, "stacks").want(t, 0)
	if err := os.Remove("captf.yaml"); err != nil {
		t.Fatal(err)
	}
	program{}.run(t, "launch", "plan", "prod").want(t, 2, "captf.yml is not read", "rename it, or name it with --stack-file")
	program{}.run(t, "stacks", "--stack-file", "captf.yml").want(t, 0)
	filetest.Put(t, "captf.yml", "kind: Namespace")
	if got, notes := supply("launch plan prod"); got+notes != "" {
		t.Errorf("beside a manifest of that name: %s%s", got, notes)
	}
}

func TestNoteNamesWhatTheStackFileHasChosen(t *testing.T) {
	inRepository(t, "stacks: {stage: {image: a}, prod: {context: c, namespace: n, image: a, service-account: admin, runner-image: r}}")
	filetest.Put(t, "kubeconfig", `{"current-context": "mine", "clusters": [{"name": "k", "cluster": {"server": "https://127.0.0.1:1"}}],
		"contexts": [{"name": "mine", "context": {"cluster": "k", "namespace": "home"}}]}`)
	for line, want := range map[string]string{
		"launch plan prod":           "context c, namespace n, image a, account admin, runner-image r",
		"launch plan prod --image b": "context c, namespace n, image b, account admin, runner-image r",
		"launch recover prod":        "context c, namespace n, image as recorded, account as recorded",
		"launch apply stage":         "context mine, namespace home, image a, account captf-runner",
		"status prod":                "context c, namespace n",
	} {
		if _, notes := supply(line + " --kubeconfig kubeconfig"); notes != "using captf.yaml: "+want+"\n" {
			t.Errorf("%s: %s", line, notes)
		}
	}
}

func TestStackThatWasRemovedFromTheFileIsHasTheDefaultTarget(t *testing.T) {
	inRepository(t, "defaults: {context: prod, namespace: infra, deadline: 3h}\nstacks: {prod}")
	for line, want := range map[string]string{"launch destroy old": "--context=prod --namespace=infra", "launch destroy old -n other": "--context=prod"} {
		if got, notes := supply(line); got != want || !strings.Contains(notes, `captf.yaml has no stack "old"`) {
			t.Errorf("%s: %s\n%s", line, got, notes)
		}
	}
}

func TestStackFileIsFoundUpToTheTopOfTheRepository(t *testing.T) {
	top := inRepository(t, twoStacks)
	t.Chdir("envs")
	if got, notes := supply("launch plan stage"); !strings.Contains(got, "--file=../infra ") || !strings.HasSuffix(got, "=stage.tfvars") || !strings.Contains(notes, "../captf.yaml") {
		t.Errorf("below the file: %s\n%s", got, notes)
	}
	filetest.Put(t, filepath.Join(top, "inner/.git"), "gitdir: elsewhere")
	t.Chdir("../inner")
	if got, notes := supply("launch plan stage"); got+notes != "" {
		t.Errorf("in another repository: %s\n%s", got, notes)
	}
	if got, _ := supply("launch plan stage --stack-file ../captf.yaml"); !strings.Contains(got, "--file=../infra ") {
		t.Errorf("with the flag: %s", got)
	}
	if got, _ := supply("status stage --stack-file missing.yaml"); !strings.Contains(got, "error: ") {
		t.Errorf("with a missing file: %s", got)
	}
}

func TestBadStackFileIsRefusedWithItsLine(t *testing.T) {
	top := inRepository(t, "")
	if err := os.Symlink(filepath.Join(top, "../outside"), "link"); err != nil {
		t.Fatal(err)
	}
	const head = "stacks:\n  prod:\n    "
	rows := map[string]string{
		"":                               "1: it has no stacks",
		"stack:\n  prod:":                `1: unknown key "stack" (did you mean stacks?)`,
		"stacks: [prod]":                 "1: stacks: want keys with values, not a list",
		"stacks:\n  prod:\n  prod:":      `3: stacks has the key "prod" already, in line 2`,
		"stacks:\n  Prod $(id):":         `2: "Prod $(id)" is not the name of a stack`,
		"stacks:\n  prod:\n---\nstacks:": "3: it has more than one document",
		"stacks:\n  prod: &a {<<: *a}":   "2: *a is inside its own anchor",
		head + "var-from: a=net.b":       `3: var-from: captf.yaml has no stack "net"`,
		head + "var-from: a=prod":        "3: var-from: want NAME=STACK.OUTPUT",
		head + "var-from: a=prod.b":      "3: var-from: the stacks read each other in a circle: prod reads prod",
		head + "var-from: a=b.c.d\n  b.c:\n    var-from: [a=prod.b]": "5: var-from: the stacks read each other in a circle: prod reads b.c reads prod",
		head + "<<: text":                       "3: <<: want keys with values, not a single value",
		head + "<<: {policy: none}":             "3: policy: none would lift a safeguard",
		head + "receipts: false":                "3: receipts: false would lift a safeguard",
		head + `image: ""`:                      "3: image: want a value as for --image, not nothing",
		"stacks:\n\tprod:":                      " yaml: line 2:",
		head + "var-files: a":                   `3: unknown key "var-files" (did you mean var-file?)`,
		head + "file: a\n    file: b":           `4: prod has the key "file" already, in line 3`,
		head + "namespace: [a, b]":              "3: namespace: want a value as for --namespace, not a list",
		head + "namespace:":                     "3: namespace: want a value as for --namespace, not nothing",
		head + "var: {a: b}":                    "3: var: want NAME=VALUE, not keys with values: write var: [a=b]",
		head + "deadline: 3":                    "3: deadline: must be a duration",
		head + "spot: yes":                      `3: spot: want true or false, not "yes"`,
		head + "require-approval: F":            "3: require-approval: false would lift a safeguard",
		head + "policy: none":                   "3: policy: none would lift a safeguard",
		head + "on-unknown: continue":           "3: on-unknown: continue would lift a safeguard",
		head + "var-file: ../outside":           "3: var-file: ../outside leads out of the repository's files",
		head + "backend-config: /etc/passwd":    "3: backend-config: /etc/passwd leads out",
		head + "include: .git/config":           "3: include: .git/config leads out",
		head + "job-patch: link":                "3: job-patch: link leads out",
		"defaults: {yes: true}\nstacks: {prod}": "1: yes is not for this file",
	}
	for key := range strings.FieldsSeq("auto-approve approve force target replace recorded keep-root adopt-by-name kubeconfig server token as stack-file") {
		rows[head+key+": a"] = "3: " + key + " is not for this file"
	}
	for text, want := range rows {
		filetest.Put(t, "captf.yaml", text)
		if got, _ := supply("launch apply prod"); !strings.HasPrefix(got, "error: captf.yaml:"+want) {
			t.Errorf("%q:\n got %s\nwant %s", text, got, want)
		}
	}
	filetest.Put(t, "captf.yaml", head+"deadline: 3")
	program{}.run(t, "stacks").want(t, 2, "captf.yaml:3: deadline")
	program{}.run(t, "version").want(t, 0)
}

func TestStackFileAsPeopleSaveIt(t *testing.T) {
	inRepository(t, twoStacks)
	want, _ := supply("launch apply prod")
	for name, text := range map[string]string{"CRLF": strings.ReplaceAll(twoStacks, "\n", "\r\n"), "byte order mark": "\ufeff" + twoStacks} {
		filetest.Put(t, "captf.yaml", text)
		if got, _ := supply("launch apply prod"); got != want {
			t.Errorf("%s: %s", name, got)
		}
	}
	var listed []stackView
	program{}.run(t, "stacks", "-o", "json").decode(t, &listed)
	if got := fmt.Sprint(listed); got != "[{stage  infra-stage infra [] } {prod prod infra-prod infra [] } {no   /src [] } {1.10   infra [] }]" {
		t.Errorf("the stacks are %+v", listed)
	}
}

// Whatever a damaged file says, it is refused by name, or gives only flags that a file may give.
func TestDamagedStackFiles(t *testing.T) {
	inRepository(t, "")
	pieces := []string{"", ":", "-", " ", "\n", "[", "]", "{", "*a", "&a ", "!!binary ", "? ", "'", "\x00", "\xff", "../", "<<: ", "&a\n    <<: *a", "\n    auto-approve: true\n"}
	random := rand.New(rand.NewPCG(1, 2))
	for range 300 {
		at := random.IntN(len(twoStacks))
		text := twoStacks[:at] + pieces[random.IntN(len(pieces))] + twoStacks[min(at+random.IntN(3), len(twoStacks)):]
		filetest.Put(t, "captf.yaml", text)
		got, _ := supply("launch apply prod")
		if isRefused := strings.HasPrefix(got, "error: "); isRefused && !strings.Contains(got, "captf.yaml") || !isRefused && (strings.Contains(got, "--auto-approve") || strings.Contains(got, "file=../")) {
			t.Errorf("%q: %s", text, got)
		}
	}
}

// A new flag of a launch needs a decision: is it a key, or only for the command line?
func TestEachFlagOfALaunchIsAKeyOrForOneRun(t *testing.T) {
	inRepository(t, "")
	forOneRun := strings.Fields(`adopt-by-name approve auto-approve backup destroy detach dry-run fail-on-drift keep-root lineage note output
		plan-json recorded refresh replace target`)
	for _, op := range []naming.Op{naming.Apply, naming.Plan, naming.Drift, naming.Restore} {
		launchFlags(op).VisitAll(func(f *pflag.Flag) {
			filetest.Put(t, "captf.yaml", "stacks:\n  prod:\n    "+f.Name+": true")
			if got, _ := supply("status prod"); strings.Contains(got, "is not for this file") != slices.Contains(forOneRun, f.Name) {
				t.Errorf("--%s: %s", f.Name, got)
			}
		})
	}
}

func TestPrintedCommandIsShortForAStackOfTheFile(t *testing.T) {
	inRepository(t, twoStacks)
	t.Chdir("envs")
	file, err := (&app{name: "captf"}).readStackFile("")
	if err != nil {
		t.Fatal(err)
	}
	flags := []relaunch.Flag{{Name: "file", Value: "infra", Supplied: true}, {Name: "memory", Value: "1G"}}
	for want, c := range map[string]relaunch.Command{
		"captf launch apply prod --memory 1G":                                         {Flags: flags, StackFile: "captf.yaml"},
		"captf launch apply prod --stack-file ops/captf.yaml --memory 1G":             {Flags: flags, StackFile: "ops/captf.yaml"},
		"captf --context=prod launch apply prod -n infra-prod --stack-file none -f a": {Flags: []relaunch.Flag{{Name: "file", Value: "a"}}},
	} {
		c.Op = naming.Apply
		cl := &cluster{captf: "captf --context=prod", short: "captf", typed: "prod", file: file}
		stack := &inventory.Stack{Entry: &inventory.Entry{Object: naming.Object{Kind: naming.Cluster, Namespace: "infra-prod", Name: "prod"}}}
		if got := cl.line(stack, *relaunch.Decode(c.Encode(), launchFlags)); got != want {
			t.Errorf(" got %s\nwant %s", got, want)
		}
	}
}

// BenchmarkStackFile gives the time that a file of 500 stacks adds to a command.
func BenchmarkStackFile(b *testing.B) {
	var text strings.Builder
	text.WriteString(twoStacks)
	for i := range 500 {
		fmt.Fprintf(&text, "  s%d:\n    namespace: n%[1]d\n    var-file: [envs/s%[1]d.tfvars]\n    env-from-secret: [aws]\n    deadline: 3h\n", i)
	}
	inRepository(b, text.String())
	for b.Loop() {
		if got, _ := supply("launch apply s499"); !strings.Contains(got, "n499") {
			b.Fatal(got)
		}
	}
}

//go:build integration

package launch

import (
	"fmt"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/internal/test/gittest"
	"github.com/captf/captf-runner/internal/test/tools"
)

func TestStackFileGivesTheWholeCommand(t *testing.T) {
	s := newSite(t, tools.EitherRuntime(t)[0], "")
	strict, lax := s.program("#!/bin/sh\nexit 0"), s.program("#!/bin/sh\n:")
	stackFile := func(policy string) string {
		const text = "defaults: {image: stock, file: infra, namespace: %s, policy: %s}\nstacks:\n  stage:\n  prod: {var: size=1, var-file: prod.tfvars, deadline: 3h}"
		return fmt.Sprintf(text, s.object.Namespace, policy)
	}
	repos := repositories{gittest.New(t)}
	repos.commit("r", map[string]string{"infra/main.tf": servers, "prod.tfvars": "size = 2", "captf.yaml": stackFile(strict)})
	top, p := repos.top("r"), s.newPerson()
	in := func(command string) string { return "cd " + top + "/infra && " + command }

	p.wantSaid(in("captf launch plan prod"), 0, "using ../captf.yaml", "3 to create")
	_, approve, _ := strings.Cut(p.wantSaid(in("captf plan show prod"), 0), "\n  captf launch apply prod --approve ")
	p.wantSaid(in("captf launch apply prod --approve "+strings.Fields(approve + " none")[0]), 0, "3 added")
	p.wantSaid(in("captf status prod"), 0, ":\n  captf launch apply prod\n")
	said := p.wantSaid(in("captf status"), 0, "no run is recorded", "Succeeded")
	if strings.Index(said, " stage ") > strings.Index(said, " prod ") {
		t.Errorf("the stacks are not in the file's order:\n%s", said)
	}

	t.Log("a checkout changes neither the policy, nor what a drift check compares with")
	filetest.Put(t, top+"/captf.yaml", stackFile(lax))
	filetest.Put(t, top+"/prod.tfvars", "size = 0")
	p.wantSaid(in("captf launch plan prod"), 2, "may not replace the policy "+strict)
	p.wantSaid(in("captf launch plan prod --dry-run --policy "+lax), 0, "activeDeadlineSeconds: 10800")
	p.wantSaid(in("captf launch drift prod"), 0, "no drift")
}

//go:build matrix && torture

package cloud

import (
	"bytes"
	"net/http"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/state/address"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/internal/text/advice"
	"github.com/captf/captf-runner/internal/text/shell"
)

// person answers the questions of a run with the commands that the run has printed.
type person struct {
	site    *site
	lookout lookout
}

// lookout is what a person can do in a cloud without the runner.
type lookout interface {
	// find returns the import ID of the object that a create of this resource has made, or "" if it has made none.
	find(t *testing.T, resource string, candidates []string) string
	// remove deletes that object, if another create would make a second one.
	remove(t *testing.T, resource, id string)
}

var (
	// A question has a line for each resource, and then an indented line for each answer.
	printedQuestion = regexp.MustCompile(`(?m)((?:^[a-z]\w*\.\S+.*: .*\n)+)((?:^  .*: captf state recover .*\n)+)`)
	printedAnswer   = regexp.MustCompile(`  (.*): (captf state recover .*)`)
	printedAddress  = regexp.MustCompile(`(?m)^[^ :]+`)
	offeredID       = regexp.MustCompile(`run this to accept (\S+):`)
	// A list has a line for each resource with its only candidate, and one command that accepts them all.
	printedList = regexp.MustCompile(`(?s)so check them:\n(.*?)  ` + advice.AcceptAll + `: (.*?[^\\])\n`)
	listedID    = regexp.MustCompile(`  (\S+): (\S+)`)
	// An error names the command that dismisses an interrupted update.
	quotedDismissal = regexp.MustCompile("`(captf state recover [^`]* --dismiss [^`]*)`")
)

// answer reports whether the run has printed a question.
func (p person) answer(t *testing.T, o harness.Outcome) (isAsked bool) {
	if list := printedList.FindStringSubmatch(o.Stdout); list != nil {
		isAsked = true
		p.answerList(t, list[1], list[2])
	}
	for _, question := range printedQuestion.FindAllStringSubmatch(o.Stdout, -1) {
		isAsked = true
		for _, resource := range printedAddress.FindAllString(question[1], -1) {
			p.answerAbout(t, resource, question[2])
		}
	}
	if dismissal := quotedDismissal.FindStringSubmatch(o.Result.Error.Tail); !isAsked && dismissal != nil {
		isAsked = true
		p.run(t, dismissal[1], "")
	}
	return isAsked
}

func (p person) answerList(t *testing.T, list, command string) {
	for _, listed := range listedID.FindAllStringSubmatch(list, -1) {
		if resource, id := listed[1], listed[2]; p.lookout.find(t, resource, []string{id}) != id {
			command = strings.Replace(command, "--import "+shell.Quote(resource+"="+id), "--dismiss "+shell.Quote(resource), 1)
		}
	}
	p.run(t, command, "")
}

func (p person) answerAbout(t *testing.T, resource, answers string) {
	var candidates []string
	for _, offer := range offeredID.FindAllStringSubmatch(answers, -1) {
		candidates = append(candidates, offer[1])
	}
	id := p.lookout.find(t, resource, candidates)
	wanted := "--dismiss "
	switch {
	case id == "":
	case strings.Contains(answers, "delete the object"), strings.Contains(answers, "delete the first"):
		p.lookout.remove(t, resource, id)
	case slices.Contains(candidates, id):
		wanted = "to accept " + id + ":"
	case strings.Contains(answers, "IMPORT_ID"):
		wanted = "IMPORT_ID"
	}
	for _, answer := range printedAnswer.FindAllStringSubmatch(answers, -1) {
		if strings.Contains(answer[0], wanted) {
			p.run(t, strings.Replace(answer[2], "ADDRESS", shell.Quote(resource), 1), id)
			return
		}
	}
	t.Errorf("no answer about %s has %q", resource, wanted)
}

func (p person) run(t *testing.T, command, importID string) {
	kube := p.site.kube
	cmd := exec.CommandContext(t.Context(), "sh", "-c", command)
	cmd.Env = []string{
		"PATH=" + filepath.Dir(tools.Build(t, "./cmd/captf")), "HOME=" + p.site.Dir, "IMPORT_ID=" + importID,
		"KUBECONFIG=" + kube.Server.Kubeconfig(t, kube.Object.Namespace, everythingIn("*")),
	}
	out, err := cmd.CombinedOutput()
	t.Logf("IMPORT_ID=%s %s\n%s", importID, command, out)
	if err != nil {
		t.Errorf("the answer has failed: %v", err)
	}
}

var webGroup = regexp.MustCompile(`<groupId>(.*?)<`)

// find takes a candidate, because nobody else makes objects at a site. Without one, it looks only for the security group
// with a name_prefix. If it misses another object, the comparison with the undisturbed apply shows that.
func (s *site) find(t *testing.T, resource string, candidates []string) string {
	if address.Type(resource) == "aws_security_group" {
		candidates = nil
		for _, id := range webGroup.FindAllStringSubmatch(s.cloud.Query(t, "ec2", "Action=DescribeSecurityGroups&Filter.1.Name=group-name&Filter.1.Value.1=web-*"), -1) {
			if !bytes.Contains(s.kube.State(t), []byte(id[1])) {
				candidates = append(candidates, id[1])
			}
		}
	}
	if len(candidates) == 0 {
		return ""
	}
	return candidates[0]
}

func (*site) remove(t *testing.T, resource, _ string) {
	t.Errorf("nobody should have to delete %s", resource)
}

var instanceKey = regexp.MustCompile(`^\w+\.(\w+)(?:\["(\w+)"\])?`)

// nameAndKey returns the name of a resource, and its key if it has for_each.
func nameAndKey(resource string) (name, key string) {
	parts := instanceKey.FindStringSubmatch(resource)
	return parts[1], parts[2]
}

// serviceLookout finds the objects of the roots in testdata/rates that use PostgreSQL and Vault.
type serviceLookout struct {
	*serviceSite
	token string // the display name of the token that the apply makes
}

func (s serviceLookout) find(t *testing.T, resource string, _ []string) string {
	name, key := nameAndKey(resource)
	if key == "" {
		key = name
	}
	inPostgres := func(column, table string) string {
		return s.query(t, "SELECT "+column+" FROM "+table+" WHERE "+column+" = '"+s.name+"_"+key+"'")
	}
	inVault := func(path, id string) string {
		found, exists := s.askVault(t, adminSecret, http.MethodGet, path, "")
		switch {
		case !exists:
			return ""
		case found.ID != "":
			return found.ID
		}
		return id
	}
	atPath := func(path string) string { return inVault(path, path) }
	own := strings.TrimSuffix(s.name+"-"+key, "-ci")
	switch address.Type(resource) {
	case "postgresql_role":
		return inPostgres("rolname", "pg_roles")
	case "postgresql_database":
		return inPostgres("datname", "pg_database")
	case "postgresql_grant":
		return "" // it has no import, and a second grant changes nothing
	case "vault_policy":
		return inVault("sys/policies/acl/"+own, own)
	case "vault_mount":
		return inVault("sys/mounts/"+own+"/tune", own)
	case "vault_auth_backend":
		return inVault("sys/auth/"+s.name+"/tune", s.name)
	case "vault_identity_entity":
		return atPath("identity/entity/name/" + own)
	case "vault_identity_group":
		return atPath("identity/group/name/" + s.name)
	case "vault_kv_secret_v2":
		return atPath("secret/data/" + s.name + "/" + key)
	case "vault_kv_secret":
		return atPath(s.name + "-kv/ci")
	case "vault_approle_auth_backend_role":
		return atPath("auth/" + s.name + "/role/ci")
	case "vault_pki_secret_backend_role":
		return atPath(s.name + "-pki/roles/server")
	case "vault_pki_secret_backend_root_cert":
		return atPath(s.name + "-pki/issuer/default")
	case "vault_token":
		return strings.Join(s.accessors(t, s.token), " ")
	}
	t.Errorf("the test cannot look for %s", resource)
	return ""
}

func (s serviceLookout) remove(t *testing.T, resource, id string) {
	isRemoved := true // any other create overwrites what exists
	switch address.Type(resource) {
	case "vault_token":
		_, isRemoved = s.askVault(t, adminSecret, http.MethodPost, "auth/token/revoke-accessor", `{"accessor": "`+id+`"}`)
	case "vault_pki_secret_backend_root_cert":
		_, isRemoved = s.askVault(t, adminSecret, http.MethodDelete, s.name+"-pki/root", "")
	}
	if !isRemoved {
		t.Errorf("Vault does not delete %s", resource)
	}
}

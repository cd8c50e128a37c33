package request

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/internal/test/gittest"
)

// team has the repository "origin" with a root module, and its clone "me".
type team struct {
	*applies
	gittest.Repos
	commits int
}

func (t *team) top(repo string) string { return t.Git(repo, "rev-parse", "--show-toplevel") }

func (t *team) git(repo string, lines ...string) {
	for _, line := range lines {
		t.Git(repo, strings.Fields(line)...)
	}
}

// commit adds some commits to the current branch.
func (t *team) commit(repo string, n int) {
	for range n {
		t.commits++
		filetest.Put(t.T, filepath.Join(t.top(repo), fmt.Sprint(t.commits, ".tf")), "")
		t.git(repo, "add --all", fmt.Sprint("commit --message=", t.commits))
	}
}

// clone makes a clone of origin, and returns its name.
func (t *team) clone(name, flags string) string {
	top := t.top("origin")
	t.git("origin", "clone "+flags+" file://"+top+" "+filepath.Join(filepath.Dir(top), name))
	return name
}

func (t *team) from(repo string) string {
	t.Helper()
	return t.apply("-f " + t.top(repo))
}

// branch starts a branch in my clone, and pushes it.
func (t *team) branch(name string) {
	t.git("me", "switch --create "+name+" origin/main")
	t.commit("me", 1)
	t.git("me", "push origin "+name)
}

// colleague lets main move on, and applies it.
func (t *team) colleague() {
	t.commit("origin", 1)
	t.from("origin")
}

func TestStackNeverGoesBackOnTheTrunk(t *testing.T) {
	accidents := map[string]func(*team) string{
		"a branch that has not fetched": func(t *team) string {
			t.colleague()
			return "me"
		},
		"a branch that has fetched": func(t *team) string {
			t.colleague()
			t.git("me", "fetch")
			return "me"
		},
		"a branch that has fetched from another remote": func(t *team) string {
			t.colleague()
			t.git("me", "remote add upstream "+t.top("origin"), "fetch upstream")
			return "me"
		},
		"a trunk of another name": func(t *team) string {
			t.git("origin", "branch --move trunk")
			t.commit("origin", 1)
			t.from(t.clone("colleague", ""))
			return "me"
		},
		"branches of one repository without a remote": func(t *team) string {
			t.colleague()
			t.git("origin", "switch feature")
			return "origin"
		},
		"a pipeline that skips commits in shallow clones": func(t *team) string {
			t.commit("origin", 3)
			t.from(t.clone("ci", "--depth=1"))
			return "me"
		},
		"a shallow clone of the branch": func(t *team) string {
			t.colleague()
			return t.clone("ci", "--depth=1 --branch=feature")
		},
		"a clone without the trunk has applied in between": func(t *team) string {
			t.colleague()
			t.git("origin", "branch later")
			t.from(t.clone("ci", "--single-branch --branch=later"))
			return "me"
		},
		"a clone with an outdated origin/main has applied in between": func(t *team) string {
			t.clone("colleague", "")
			t.colleague()
			t.git("colleague", "pull "+t.top("origin")+" main")
			t.from("colleague")
			return "me"
		},
	}
	ordinary := map[string]func(*team) string{
		"a squash after main has moved": func(t *team) string {
			t.from("me")
			t.commit("origin", 2)
			t.git("origin", "merge --squash feature", "commit --message=squash")
			return "origin"
		},
		"an amended branch": func(t *team) string {
			t.from("me")
			t.git("me", "commit --amend --message=amended")
			return "me"
		},
		"a rebased branch": func(t *team) string {
			t.from("me")
			t.colleague()
			t.git("me", "pull --rebase origin main")
			return "me"
		},
		"an amended main that is not pushed": func(t *team) string {
			t.git("me", "switch main")
			t.commit("me", 1)
			t.from("me")
			t.git("me", "commit --amend --message=amended")
			return "me"
		},
		"an amended main without a remote": func(t *team) string {
			t.git("origin", "branch --delete --force feature", "commit --amend --message=amended")
			return "origin"
		},
		"a pull request's merge commit, and then the real merge": func(t *team) string {
			t.colleague()
			t.git("me", "fetch", "switch --detach origin/main", "merge --no-ff --message=trial feature")
			if stop := t.from("me"); stop != "" {
				t.Errorf("the trial merge gets %q", stop)
			}
			t.git("origin", "merge --no-ff --message=real feature")
			return "origin"
		},
		"a shallow clone, some commits later": func(t *team) string {
			t.commit("origin", 4)
			return t.clone("ci", "--depth=2")
		},
		"a shallow clone that shows an ancestor only through a merged branch": func(t *team) string {
			t.colleague()
			t.commit("origin", 4)
			t.git("origin", "merge --no-ff --message=merge feature")
			return t.clone("ci", "--depth=3")
		},
		"the release after a cherry-picked hotfix": func(t *team) string {
			t.commit("origin", 2)
			t.git("me", "fetch", "switch --create release main", "cherry-pick origin/main")
			t.from("me")
			t.commit("origin", 1)
			return "origin"
		},
		"two current branches that share staging": func(t *team) string {
			t.branch("other")
			t.from("me")
			return t.clone("colleague", "--single-branch --branch=feature")
		},
		"the old branch again, once it has been applied": func(t *team) string {
			t.colleague()
			t.from("me")
			t.commit("me", 1)
			return "me"
		},
	}
	for stops, stories := range map[bool]map[string]func(*team) string{true: accidents, false: ordinary} {
		for name, story := range stories {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				us := &team{applies: &applies{T: t}, Repos: gittest.New(t)}
				us.commit("origin", 2)
				us.from("origin")
				us.clone("me", "")
				us.branch("feature")
				if stop := us.from(story(us)); (stop != "") != stops || stops && !strings.Contains(stop, "of the trunk") {
					t.Errorf("the last apply gets %q", stop)
				}
			})
		}
	}
}

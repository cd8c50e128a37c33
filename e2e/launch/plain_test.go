//go:build integration

package launch

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
	"github.com/captf/captf-runner/runner/state/backup"
)

// beforeRecords is the last release whose plain Jobs kept no history and no backups.
const beforeRecords = "fbfa05a081bc96d03ec6d980021faedda874f19f"

func (s *site) backups() (backup.Store, []backup.Set) {
	store := backup.Store{Secrets: s.client.CoreV1().Secrets(s.object.Namespace)}
	sets, err := store.List(s.Context(), s.object)
	s.check(err)
	return store, sets
}

func TestPlainJobKeepsItsRecord(t *testing.T) {
	eachRuntime(t, "", func(s *site) {
		sh := s.newShift()
		sh.commit(page(`content = "one"`))
		log := sh.plainJob(0, "plan")
		hash := planHash.FindString(sh.wantSaid("captf plan show prod", 0, `"one"`, "1 to create"))
		if !strings.Contains(log, `"one"`) || !strings.HasSuffix(log, "; hash "+hash+"\n") {
			sh.Errorf("the log does not end with the diff and the hash:\n%s", log)
		}
		sh.wantSaid("captf status", 0, "approval")
		sh.wantSaid("captf doctor prod", 0, "waits for approval", hash)
		sh.plainJob(0, "apply", "--expect-plan", hash)
		sh.wantSaid("captf plan show prod", 0, "this plan was applied by job plain-apply-")
		sh.wantSaid("captf history prod -o wide", 0, hash[:11], "+1 ~0 -0", "plain-apply-")

		sh.check(os.Remove(filepath.Join(sh.world, "page")))
		if log := sh.plainJob(0, "drift"); !strings.HasSuffix(log, "drift prod: drift: probe_file.page (deleted outside); nothing was saved\n") {
			sh.Errorf("the log does not end with the drift:\n%s", log)
		}
		sh.wantSaid("captf status", 0, "drift", "found")
		sh.wantSaid("captf doctor prod", 0, "found drift", "kubectl logs -n "+sh.object.Namespace+" plain-drift-")
		sh.wantSaid("captf plan show prod --drift", 0, "probe_file.page")

		for i := range backup.Keep {
			sh.commit(page(fmt.Sprintf(`content = "%d"`, i)))
			sh.plainJob(0, "apply")
		}
		sh.plainJob(0, "destroy")
		store, sets := sh.backups()
		if len(sets) != backup.Keep || sets[0].Serial != sh.state().Serial {
			sh.Fatalf("the backups are %+v, want five up to the empty state", sets)
		}
		sh.check(store.CheckMissing(sh.Context(), sh.object))
		sh.wantSaid("captf state pull prod@"+sets[1].Name, 0, `"4"`)
	})
}

// The login of another account finds no object, which the test imitates by removing it.
func TestDestroyThatFindsNoObjectNamesTheBackup(t *testing.T) {
	for name, run := range map[string]func(sh *shift, op string) (summary string){
		"a plain Job": func(sh *shift, op string) string { return sh.plainJob(0, op) },
		"a launch": func(sh *shift, op string) string {
			return sh.wantSaid("captf launch "+op+" prod --image stock -f envs/shop --auto-approve", 0)
		},
	} {
		t.Run(name, func(t *testing.T) {
			eachRuntime(t, "", func(s *site) {
				sh := s.newShift()
				sh.commit(page(`content = "one"`))
				run(sh, "apply")
				sh.check(os.Remove(filepath.Join(sh.world, "page")))
				summary := run(sh, "destroy")
				named := regexp.MustCompile(`check the login, and restore the backup ([\w-]+)`).FindStringSubmatch(sh.log)
				if named == nil || !strings.Contains(summary, "0 destroyed, 1 not found") {
					sh.Fatalf("want the count and the backup:\n%s\n%s", summary, sh.log)
				}
				sh.wantSaid("captf state pull prod@"+named[1], 0, `"one"`)
			})
		})
	}
}

const encryptedRoot = `
terraform {
  encryption {
    key_provider "pbkdf2" "k" {
      passphrase = "a passphrase of some length"
      iterations = 200000
    }
    method "aes_gcm" "m" { keys = key_provider.pbkdf2.k }
    state { method = method.aes_gcm.m }
  }
}
resource "terraform_data" "a" { input = "hidden-value" }`

func TestPlainJobKeepsNoDiffBesideAnEncryptedState(t *testing.T) {
	s := newSite(t, tools.Runtimes(t)[0], encryptedRoot)
	if log := s.plainJob(0, "plan", "--policy="+s.program("#!/bin/sh\necho a cost report")); strings.Contains(log, "| a cost report") {
		t.Errorf("the log has the policy's part of the diff:\n%s", log)
	}
	s.newPerson().wantSaid("captf plan show prod", 1, "no such plan")
	s.plainJob(0, "apply")
	s.write("main.tf", strings.Replace(encryptedRoot, "hidden-value", "other-value", 1))
	if log := s.plainJob(result.ExitDrift, "drift", "--fail-on-drift"); strings.Contains(log, "-value") {
		t.Errorf("the log has the diff:\n%s", log)
	}
	store, _ := s.backups()
	if store.CheckMissing(t.Context(), s.object) == nil {
		t.Error("no backup shows that the stack has resources")
	}
	s.plainJob(0, "destroy")
	s.check(store.CheckMissing(t.Context(), s.object))
}

func TestPlainJobsWorkWithAnOlderRelease(t *testing.T) {
	olderRunner := tools.BuildRelease(t, beforeRecords, "./cmd/captf-runner")
	eachRuntime(t, "", func(s *site) {
		sh := s.newShift()
		sh.useLedger()
		sh.commit(page(`content = "one"`))
		sh.plainJobOf(olderRunner, 0, "apply")
		sh.commit(page(`content = "two"`))
		sh.plainJob(0, "apply")
		sh.commit(page(`content = "three"`))
		sh.takeAt("before-update-page", syscall.SIGKILL, func() bool { return true })
		sh.plainJob(-1, "apply")

		said := sh.wantSaid("captf history prod -o json", 0)
		if got := regexp.MustCompile(`Succeeded|Interrupted|Unknown|Running`).FindAllString(said, -1); strings.Join(got, " ") != "Interrupted Succeeded" {
			sh.Errorf("the history has %q", got)
		}
		sh.wantSaid("captf doctor prod", 1, "was killed", "retries by itself, create the Job again.")
		sh.plainJobOf(olderRunner, 0, "apply")
		sh.wantCalls("create page", "update page", "update page")
	})
}

func TestPlainJobHasTheChecksOfALaunch(t *testing.T) {
	eachRuntime(t, "", func(s *site) {
		sh := s.newShift()
		wantLog := func(log, text string) {
			sh.Helper()
			if !strings.Contains(log, text) {
				sh.Errorf("the log lacks %q:\n%s", text, log)
			}
		}
		sh.useLedger()
		sh.commit(page(`content = "one"`))
		sh.plainJob(0, "apply")
		sh.run(0, "apply")
		sh.plainJob(0, "apply")
		if root := sh.kept(); root != "" {
			sh.Errorf("the root of the launch is still recorded:\n%s", root)
		}

		sh.wantSaid("captf state pull prod | captf state push renamed -", 0)
		wantLog(sh.plainJob(4, "destroy"), "both manage probe_file.page")

		loseState := func() {
			sh.check(sh.client.CoreV1().Secrets(sh.object.Namespace).Delete(sh.Context(), naming.StateSecret(naming.Suffix(sh.object), 0), metav1.DeleteOptions{}))
			wantLog(sh.plainJob(4, "apply", "--keep-log"), "captf state forget prod")
			if listed := sh.wantSaid("captf history prod", 0); strings.Contains(listed, "Unknown") {
				sh.Errorf("the refused run is listed:\n%s", listed)
			}
			sh.wantSaid("captf logs prod", 0, "captf state forget prod")
		}
		loseState()
		sh.wantSaid(pick(sh.wantSaid("captf doctor prod", 1), "")[0], 0, "now has this state")
		sh.plainJob(0, "apply")
		loseState()
		sh.wantCalls("create page")
		awaitNextSecond()
		sh.consent("captf state forget prod")
		wantLog(sh.plainJob(0, "plan"), "was forgotten")

		sh.run(0, "apply")
		wantLog(sh.plainJob(2, "apply"), "only plan and drift")
	})
}

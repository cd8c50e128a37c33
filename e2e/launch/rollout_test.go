//go:build integration

package launch

import (
	"strings"
	"testing"
)

// Terraform saves an empty identity for a Deployment whose create has failed, and the provider then refuses to read it.
func TestHintAfterAFirstRolloutHasTimedOut(t *testing.T) {
	eachRuntime(t, "", func(s *site) {
		sh := s.newShift()
		root := sh.onKubernetes()
		sh.commit(root + strings.Replace(deployment("bad", true), `update = "20s"`, `create = "3s"`, 1))
		sh.run(1, "apply")
		sh.commit(root + deployment("fixed", false))
		if said, code := sh.paste("captf launch apply prod --image stock -f envs/shop --auto-approve"); code != 0 { // an older runtime has no identities
			sh.Log(said)
			if !strings.Contains(said, "one apply with --refresh=false") {
				sh.Fatalf("the launch names no way out:\n%s", sh.log)
			}
			sh.run(0, "apply", "--refresh=false")
		}
		wantFixedImage(sh)
		sh.run(0, "plan")
	})
}

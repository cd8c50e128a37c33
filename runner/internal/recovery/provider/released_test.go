package provider_test

import (
	"encoding/json"
	"errors"
	"os"
	"testing"

	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/runner/internal/recovery/object"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
)

// If the digest that 8acafceb has stored fitted its group no more, an upgrade would raise a needless question.
func TestReleasedGroupDigest(t *testing.T) {
	const fixture = "../../../../e2e/compat/testdata/group"
	var state struct {
		Resources []struct {
			Instances []struct{ Attributes object.Attributes }
		}
	}
	text, errState := os.ReadFile(fixture + ".tfstate.json")
	record, errRecord := os.ReadFile(fixture + ".approvals")
	ledger, err := approval.Decode[approval.Ledger](record)
	if err := errors.Join(errState, errRecord, err, json.Unmarshal(text, &state)); err != nil {
		t.Fatal(err)
	}
	digest, group := ledger.CutOff[`aws_autoscaling_group.a["upgraded"]`].Group, provider.Attributes(state.Resources[0].Instances[0].Attributes)
	if provider.GroupDiffers(digest, group, group) {
		t.Errorf("%s does not fit %v", digest, group)
	}
	if group["launch_template.0.version"] = "2"; !provider.GroupDiffers(digest, group, group) {
		t.Errorf("%q fits another template too", digest)
	}
}

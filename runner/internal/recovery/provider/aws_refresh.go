package provider

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// GroupType is the resource type of an AWS autoscaling group, whose update can start an instance refresh.
const GroupType = "aws_autoscaling_group"

// refreshCauses returns the values of a group whose change starts an instance refresh, given the planned triggers.
func refreshCauses(group, planned Attributes) Attributes {
	causes := maps.Clone(group)
	maps.DeleteFunc(causes, func(path, value string) bool {
		name, _, _ := strings.Cut(path, ".")
		always := slices.Contains([]string{"launch_template", "launch_configuration", "mixed_instances_policy"}, name)
		return isZero(value) || !(always || isRefreshTrigger(name, planned))
	})
	return causes
}

func isRefreshTrigger(name string, planned Attributes) bool {
	for path, trigger := range planned {
		if trigger == name && strings.HasPrefix(path, "instance_refresh.0.triggers.") {
			return true
		}
	}
	return false
}

// GroupDigest returns the salt, a colon, and a salted hash of the values of an autoscaling group whose change starts an
// instance refresh. The configured triggers of the refresh are taken from the planned attributes.
func GroupDigest(salt string, group, planned Attributes) string {
	return fmt.Sprintf("%s:%.12x", salt, sha256.Sum256(fmt.Appendf(nil, "%s %q", salt, refreshCauses(group, planned))))
}

// GroupDiffers reports whether an autoscaling group no longer has the values from which [GroupDigest] computed digest.
// It returns false for an empty digest.
func GroupDiffers(digest string, group, planned Attributes) bool {
	salt, _, _ := strings.Cut(digest, ":")
	return digest != "" && digest != GroupDigest(salt, group, planned)
}

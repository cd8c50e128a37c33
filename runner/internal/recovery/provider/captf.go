package provider

import "slices"

// Payload is the type that holds the bootstrap data of an aws machine.
const Payload = "aws_s3_object"

// captfTags has, for that and for each machine whose creation time can be read, how the paths of CAPTF's tags begin.
var captfTags = map[string]string{
	"aws_instance": "tags.captf.io/", Payload: "tags.captf.io/", ociInstance: "freeform_tags.captf_io/",
}

// CAPTFTag returns one of the tags that CAPTF gives a machine, such as "template". It is empty for any other type.
func CAPTFTag(kind string, a Attributes, name string) string {
	if start, listed := captfTags[kind]; listed {
		return a[start+name]
	}
	return ""
}

// harmlessToRepeat has the types of CAPTF's modules whose second create changes nothing that matters.
var harmlessToRepeat = []string{
	"aws_autoscaling_policy",
	"aws_s3_bucket_policy",
	"aws_s3_bucket_server_side_encryption_configuration",
	"google_project_iam_member",
	"google_secret_manager_secret_iam_member",
	"google_service_account_iam_member",
}

// refusedIfRepeated has those whose second create fails, as that of an attachment does.
var refusedIfRepeated = []string{
	"aws_vpc_security_group_egress_rule",
	"aws_vpc_security_group_ingress_rule",
	"azurerm_lb_probe",
	"oci_identity_dynamic_group",
	"oci_identity_policy",
	"oci_network_load_balancer_backend",
	"oci_network_load_balancer_backend_set",
	"oci_network_load_balancer_listener",
	"openstack_lb_member_v2",
	"openstack_networking_secgroup_rule_v2",
}

// CanBeRepeated reports whether an apply may repeat a create of this type without knowing what the first has left.
func CanBeRepeated(kind string) bool {
	return slices.Contains(harmlessToRepeat, kind) || slices.Contains(refusedIfRepeated, kind) || IsAttachment(kind)
}

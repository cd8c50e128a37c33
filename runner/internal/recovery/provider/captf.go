package provider

import "slices"

// Payload is the resource type in which CAPTF's AWS module stores the bootstrap data of a machine.
const Payload = "aws_s3_object"

// captfTags has the prefix of the attribute paths of CAPTF's tags, by resource type. It lists [Payload] and each
// machine type whose creation time can be read.
var captfTags = map[string]string{
	"aws_instance": "tags.captf.io/", Payload: "tags.captf.io/", ociInstance: "freeform_tags.captf_io/",
}

// CAPTFTag returns the value of a tag that CAPTF gives a machine or its payload, such as "template". It returns "" for
// a resource type that is not in captfTags.
func CAPTFTag(kind string, a Attributes, name string) string {
	if start, listed := captfTags[kind]; listed {
		return a[start+name]
	}
	return ""
}

// harmlessToRepeat lists the resource types in CAPTF's modules for which a repeated create changes nothing that
// matters.
var harmlessToRepeat = []string{
	"aws_autoscaling_policy",
	"aws_s3_bucket_policy",
	"aws_s3_bucket_server_side_encryption_configuration",
	"google_project_iam_member",
	"google_secret_manager_secret_iam_member",
	"google_service_account_iam_member",
}

// refusedIfRepeated lists the resource types in CAPTF's modules for which the cloud refuses a repeated create, so that
// no duplicate can arise.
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

// CanBeRepeated reports whether an apply may safely repeat an interrupted create of this type, without knowing whether
// the first create has left an object.
func CanBeRepeated(kind string) bool {
	return slices.Contains(harmlessToRepeat, kind) || slices.Contains(refusedIfRepeated, kind) || IsAttachment(kind)
}

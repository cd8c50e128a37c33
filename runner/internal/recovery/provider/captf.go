package provider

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

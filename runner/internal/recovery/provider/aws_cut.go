package provider

import (
	"cmp"
	"path"
	"slices"
	"strings"
	"unicode"
)

// From version 6.70, the aws provider truncates a logged request at 1,024 bytes, and a response at 4,096. The name of a
// long policy's role is then cut off, and so is the ARN of a long task definition. But after a create, the provider
// reads the new object, and that request is short. This file takes the missing identifiers from it.

// awsReads has the fields by which a read request names a new object, for the types whose create uses other fields.
var awsReads = map[string]template{
	"aws_ecs_service":         "{cluster}{~name=services.*}{arn=services.*}",
	"aws_ecs_task_definition": "{arn=taskDefinition}",
	"aws_lambda_function":     "{function_name=/functions}",
}

// completeFromRead is called with each request. It looks for the first read of an object whose accepted create had a
// truncated body. It then passes the receipt of that create on again, with the identifiers that the read has added.
func (a *awsReader) completeFromRead(f map[string]string) {
	c := a.cut[f["tf_req_id"]]
	if c == nil || !c.isReadBy(actionOf(f)) {
		return
	}
	delete(a.cut, f["tf_req_id"])
	request, _ := awsRequest(f)
	for attribute, value := range c.unconfirmed {
		if repeats(f["http.url"]+" "+f["http.request.body"], value) {
			c.noteAnswer(attribute, value)
		}
	}
	c.noteRead(request.ownFields())
	a.accept(f["tf_req_id"], c.kind, c.whole())
}

// noun returns the call's action without its verb, such as RolePolicy for PutRolePolicy.
func (c *awsCall) noun() string { return strings.TrimLeftFunc(c.action[1:], unicode.IsLower) }

// isReadBy reports whether an action reads the kind of object that the call creates, as GetRolePolicy does for
// PutRolePolicy. Other requests of the same create may be about other objects.
func (c *awsCall) isReadBy(action string) bool {
	return slices.ContainsFunc([]string{"Describe", "Get"}, func(verb string) bool {
		return slices.Contains(plurals(verb+c.noun()), squashed(action))
	})
}

// noteRead records the identifiers that the call lacks, from the request that reads its object.
func (c *awsCall) noteRead(request body) {
	fields := cmp.Or(awsReads[c.kind], c.id)
	if _, listed := awsTypes[c.kind]; !listed {
		fields = template(strings.ReplaceAll("{id=NOUNId}{name=NOUNName}{arn=NOUNArn}", "NOUN", c.noun()))
	}
	for _, p := range fields.parts() {
		// A read of several objects has a list, such as InstanceId.1 or ListenerArns.member.1.
		value := cmp.Or(request.get(p.field), request.get(p.field+".1"), request.get(p.field+"s.member.1"))
		isARN := strings.HasPrefix(value, "arn:")
		switch {
		case value == "", c.identifiers[p.attribute] != "":
		case p.attribute == "arn" && !isARN: // a task definition with track_latest is read by its family
		case p.short && isARN:
			c.identifiers[p.attribute] = strings.Clone(path.Base(value))
		default:
			c.identifiers[p.attribute] = strings.Clone(value)
		}
	}
}

// noteUnconfirmed sets the ID and the ARN of a response aside, until the provider confirms them by reading that object.
// It is for a truncated request of a type that is not in [awsTypes]. The response might then just repeat an identifier
// from the missing part, such as the source of a copy.
func (c *awsCall) noteUnconfirmed(answer body, noun string) {
	c.unconfirmed = Attributes{}
	for _, attribute := range []string{"id", "arn"} {
		if value := cmp.Or(answer.get(noun+attribute), answer.get(attribute)); value != "" {
			c.unconfirmed[attribute] = strings.Clone(value)
		}
	}
}

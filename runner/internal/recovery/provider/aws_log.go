package provider

import (
	"cmp"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"
)

// awsCall is a logged create request that is waiting for its response.
type awsCall struct {
	awsType
	kind        string
	action      string
	identifiers Attributes
	name        string // the object's name, which is used if the log masks its ARN
	sent        string // the request's body, to recognise values that the response only echoes
	sentIsCut   bool   // the log has truncated that body
	// unconfirmed has identifiers from the response that might just repeat the missing part of the request.
	unconfirmed Attributes
}

// awsReader finds receipts in the AWS provider's log by pairing requests with their responses. The calls for one
// resource share a tf_req_id, and are made one after the other.
type awsReader struct {
	*sink
	calls waiting[*awsCall]
	cut   waiting[*awsCall] // by tf_req_id, the accepted calls with a truncated body, until their object is read
	long  longEntry
}

const (
	awsRequestTitle = "HTTP Request Sent"
	awsAnswerTitle  = "HTTP Response Received"
)

// awsEntry has to be called with every message of the aws provider. It returns the title and the fields of the entry
// that the message completes. The fields are nil if there is none.
func (e *longEntry) awsEntry(message string) (title string, fields map[string]string) {
	if fields = e.join(message); fields != nil {
		return fields[titleField], fields
	}
	title, _, _ = strings.Cut(message, ":")
	return title, fieldsOf(message, title)
}

func (a *awsReader) read(message string) {
	title, f := a.long.awsEntry(message)
	if f["tf_rpc"] != "ApplyResourceChange" {
		return
	}
	switch title {
	case awsRequestTitle:
		a.completeFromRead(f)
		a.sent(f)
	case awsAnswerTitle:
		a.answered(f)
	}
}

// actionOf returns the API action of a log entry, such as CreateVpc, without the name of the service.
func actionOf(f map[string]string) string {
	method := cmp.Or(f["rpc.method"], f["aws.operation"])
	return method[strings.LastIndexByte(method, '/')+1:]
}

// maxSent is how many bytes of a request's body are kept until its response arrives.
const maxSent = 64 << 10

func (a *awsReader) sent(f map[string]string) {
	action := actionOf(f)
	t, creates := awsTypeOf(f["tf_resource_type"], action)
	if !creates || f["tf_req_id"] == "" {
		return
	}
	request, isCut := awsRequest(f)
	if action == "ChangeResourceRecordSets" && request.get("Action") != "CREATE" && request.get("Action") != "UPSERT" {
		return
	}
	if isCut {
		request = request.ownFields()
	}
	sent := f["http.request.body"]
	c := &awsCall{
		awsType: t, kind: strings.Clone(f["tf_resource_type"]), action: action, identifiers: Attributes{},
		sent: strings.Clone(sent[:min(len(sent), maxSent)]), sentIsCut: isCut,
	}
	c.name = strings.Clone(cmp.Or(request.get(strings.TrimPrefix(action, "Create")+"Name"), request.get("Name")))
	c.note(request, func(p part) bool { return !p.picked() })
	if f["tf_resource_type"] == "aws_security_group_rule" {
		c.noteRule(request)
	}
	if region := f["aws.region"]; region != "" && region != "aws-global" {
		c.identifiers["region"] = strings.Clone(region)
	}
	a.calls.put(f["tf_req_id"]+action, c)
}

// awsRequest returns the fields of a request's body, path and query, and whether the log has truncated the body.
func awsRequest(f map[string]string) (request body, isCut bool) {
	request, isCut = readBody(f["http.request.body"], actionOf(f))
	if u, err := url.Parse(f["http.url"]); err == nil {
		request.addForm(u.RawQuery, actionOf(f))
		steps := strings.Split(u.Path, "/")
		for i := 1; i < len(steps); i++ {
			request.add("/"+steps[i-1], field{value: steps[i], depth: i, own: true})
		}
		if strings.HasPrefix(f["tf_resource_type"], "aws_s3_") {
			bucket, _, inHost := strings.Cut(u.Host, ".s3.")
			if !inHost && len(steps) > 1 {
				bucket = steps[1]
			}
			request.add("bucket", field{value: cmp.Or(f["aws.s3.bucket"], bucket), depth: -1, own: true})
			request.add("key", field{value: f["aws.s3.key"], depth: -1, own: true})
		}
	}
	return request, isCut
}

func (a *awsReader) answered(f map[string]string) {
	a.understood = a.understood || f["http.status_code"] != "" && f["tf_req_id"] != "" && f["tf_resource_type"] != "" && actionOf(f) != ""
	if actionOf(f) == "CreateFunction" && f["tf_resource_type"] == "aws_lambda_function" {
		a.sent(f) // a request with megabytes of code may be lost from the log, and the answer has all that is needed
	}
	c, creates := a.calls.take(f["tf_req_id"] + actionOf(f))
	if !creates || !strings.HasPrefix(f["http.status_code"], "2") {
		return
	}
	answer, isCut := readBody(f["http.response.body"], c.action)
	// PutTargets reports a failure with HTTP status 200. Only a failure is long enough to be truncated.
	if c.action == "PutTargets" && (answer.get("ErrorCode") != "" || isCut) {
		return
	}
	if isCut {
		answer = answer.ownFields()
	}
	c.noteResponse(answer)
	a.accept(f["tf_req_id"], c.kind, c.whole())
	if isCut || c.sentIsCut {
		a.cut.put(f["tf_req_id"], c)
	}
}

// noteResponse records the identifiers that the response of an accepted call has.
func (c *awsCall) noteResponse(answer body) {
	noun, isCreate := strings.CutPrefix(c.action, "Create")
	_, listed := awsTypes[c.kind]
	// The ARN is found by the name of its field alone, so it might be that of a nested object, such as a role. Only the
	// complete request would show that, so ignore nested objects if the request is truncated.
	withARN := answer
	if c.sentIsCut {
		withARN = answer.ownFields()
	}
	if c.sentIsCut && !listed {
		c.noteUnconfirmed(withARN, noun)
		return
	}
	c.note(answer, func(p part) bool { return p.picked() || isCreate && listed }) // the log may have cut the name from the request
	if isCreate {
		c.noteAnswer("arn", cmp.Or(withARN.get(noun+"Arn"), withARN.get("Arn")))
		c.name = cmp.Or(c.name, strings.Clone(withARN.get(noun+"Name")))
	}
	if field, listed := awsIdentityFields[c.kind]; listed {
		c.noteAnswer(identityPaths[c.kind][0], answer.get(field))
	}
}

// awsUniqueNames lists the calls whose object is imported by its ARN, but also has a name that is unique in its account
// and region. If the log masks the ARN, the name identifies the object.
var awsUniqueNames = []string{"CreateLoadBalancer", "CreatePolicy", "CreateSecret", "CreateTargetGroup", "CreateTopic"}

// whole returns the call's identifiers if they are enough to identify the object, and otherwise nil, because an
// incomplete set would also fit other objects. They are enough if they give an import ID. If the log has masked that
// ID, the object's name is enough for the calls in [awsUniqueNames].
func (c *awsCall) whole() Attributes {
	anyPlan := Attributes{}
	for _, p := range c.id.parts() {
		anyPlan[p.attribute] = fromPlan
	}
	identifiers := maps.Clone(c.identifiers) // the receipt keeps them, and the call may get more
	id := c.id.fill(identifiers, anyPlan)
	if isMasked(id) && slices.Contains(awsUniqueNames, c.action) {
		id = c.name
		identifiers["name"] = c.name
	}
	unset := c.id.unset(identifiers)
	mayLackPart := c.sentIsCut && len(unset) > 0 // the ID without that part would be another object's
	if id == "" || isMasked(id) || mayLackPart {
		return nil
	}
	for _, attribute := range unset {
		identifiers[attribute] = ""
	}
	return identifiers
}

// picked reports whether AWS picks the value of this part of an import ID, so that only the response has it.
func (p part) picked() bool {
	return p.attribute == "id" || p.attribute == "arn" || p.attribute == "version_id"
}

// note copies identifiers from a request or response body into the call. It takes the parts of the import ID that the
// function wanted accepts, and that the call does not have yet.
func (c *awsCall) note(b body, wanted func(part) bool) {
	for _, p := range c.id.parts() {
		value := strings.TrimPrefix(b.get(p.field), "/hostedzone/")
		switch {
		case !wanted(p), p.field == fromPlan, value == "", c.identifiers[p.attribute] != "":
		case p.attribute == "id" || p.attribute == "arn":
			c.noteAnswer(p.attribute, value)
		default:
			c.identifiers[p.attribute] = strings.Clone(value)
		}
	}
}

// noteAnswer records an identifier that AWS has picked, from the response. It ignores a value that also occurs in the
// request, because that value names another object, such as the source of a replica.
func (c *awsCall) noteAnswer(attribute, value string) {
	if value != "" && c.identifiers[attribute] == "" && !repeats(c.sent, value) {
		c.identifiers[attribute] = strings.Clone(value)
	}
}

// repeats reports whether the text of a request has a value, in any case, and escaped or not.
func repeats(request, value string) bool {
	has := func(text string) bool { return strings.Contains(strings.ToLower(request), strings.ToLower(text)) }
	return has(value) || has(url.QueryEscape(value))
}

// noteRule records the direction and the sources of a security group rule as identifiers of the call.
func (c *awsCall) noteRule(request body) {
	const rule = "IpPermissions.1."
	c.identifiers["type"] = strings.ToLower(strings.TrimPrefix(c.action, "AuthorizeSecurityGroup"))
	if c.identifiers["protocol"] == "-1" { // the provider sends no ports then, and reads them as 0
		c.identifiers["from_port"], c.identifiers["to_port"] = "0", "0"
	}
	for attribute, field := range map[string]string{"cidr_blocks": "IpRanges.N.CidrIp", "ipv6_cidr_blocks": "Ipv6Ranges.N.CidrIpv6", "prefix_list_ids": "PrefixListIds.N.PrefixListId"} {
		for i := 0; ; i++ {
			value := request.get(rule + strings.Replace(field, "N", strconv.Itoa(i+1), 1))
			if value == "" {
				break
			}
			c.identifiers[attribute+"."+strconv.Itoa(i)] = value
		}
	}
	switch source := request.get(rule + "Groups.1.GroupId"); source {
	case "":
	case c.identifiers["security_group_id"]:
		c.identifiers["self"] = "true"
	default:
		c.identifiers["source_security_group_id"] = source
	}
	if c.sentIsCut { // some sources may be missing
		delete(c.identifiers, "security_group_id")
	}
}

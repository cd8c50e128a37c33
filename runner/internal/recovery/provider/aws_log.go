package provider

import (
	"cmp"
	"net/url"
	"slices"
	"strconv"
	"strings"
)

// awsCall is a logged create request that is waiting for its response.
type awsCall struct {
	awsType
	action      string
	identifiers Attributes
	name        string // the object's name, which is used if the log masks its ARN
	sent        string // the request's body, to recognise values that the response only echoes
}

// awsReader finds receipts in the AWS provider's log by pairing requests with their responses. The calls for one
// resource share a tf_req_id, and are made one after the other.
type awsReader struct {
	*sink
	calls waiting[*awsCall]
	long  longEntry
}

const (
	awsRequestTitle = "HTTP Request Sent"
	awsAnswerTitle  = "HTTP Response Received"
)

func (a *awsReader) read(message string) {
	title, _, _ := strings.Cut(message, ":")
	f := a.long.join(message)
	if f != nil {
		title = f[titleField]
	} else {
		f = fieldsOf(message, title)
	}
	if f["tf_rpc"] != "ApplyResourceChange" {
		return
	}
	switch title {
	case awsRequestTitle:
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
	request, sent := awsRequest(f), f["http.request.body"]
	if action == "ChangeResourceRecordSets" && request.get("Action") != "CREATE" && request.get("Action") != "UPSERT" {
		return
	}
	c := &awsCall{awsType: t, action: action, identifiers: Attributes{}, sent: strings.Clone(sent[:min(len(sent), maxSent)])}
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

// awsRequest returns the fields of a request's body, path and query.
func awsRequest(f map[string]string) body {
	request := readBody(f["http.request.body"])
	if u, err := url.Parse(f["http.url"]); err == nil {
		request.addForm(u.RawQuery)
		steps := strings.Split(u.Path, "/")
		for i := 1; i < len(steps); i++ {
			request.add("/"+steps[i-1], steps[i], i)
		}
		if strings.HasPrefix(f["tf_resource_type"], "aws_s3_") {
			bucket, _, inHost := strings.Cut(u.Host, ".s3.")
			if !inHost && len(steps) > 1 {
				bucket = steps[1]
			}
			request.add("bucket", cmp.Or(f["aws.s3.bucket"], bucket), -1)
			request.add("key", f["aws.s3.key"], -1)
		}
	}
	return request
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
	answer := readBody(f["http.response.body"])
	// PutTargets reports a failure with HTTP status 200
	if c.action == "PutTargets" && answer.get("ErrorCode") != "" {
		return
	}
	noun, isCreate := strings.CutPrefix(c.action, "Create")
	_, listed := awsTypes[f["tf_resource_type"]]
	c.note(answer, func(p part) bool { return p.picked() || isCreate && listed }) // the log may have cut the name from the request
	if isCreate {
		c.noteAnswer("arn", cmp.Or(answer.get(noun+"Arn"), answer.get("Arn")))
	}
	if field, listed := awsIdentityFields[f["tf_resource_type"]]; listed {
		c.noteAnswer(identityPaths[f["tf_resource_type"]][0], answer.get(field))
	}
	a.accept(f["tf_req_id"], strings.Clone(f["tf_resource_type"]), c.whole())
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
	id := c.id.fill(c.identifiers, anyPlan)
	if isMasked(id) && slices.Contains(awsUniqueNames, c.action) {
		id = c.name
		c.identifiers["name"] = c.name
	}
	if id == "" || isMasked(id) {
		return nil
	}
	for _, attribute := range c.id.unset(c.identifiers) {
		c.identifiers[attribute] = ""
	}
	return c.identifiers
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
	sent := strings.ToLower(c.sent)
	repeats := func(text string) bool { return strings.Contains(sent, strings.ToLower(text)) }
	if value != "" && c.identifiers[attribute] == "" && !repeats(value) && !repeats(url.QueryEscape(value)) {
		c.identifiers[attribute] = strings.Clone(value)
	}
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
	if request.get("Version") == "" { // Version is the last field, so the log has truncated the request
		delete(c.identifiers, "security_group_id")
	}
}

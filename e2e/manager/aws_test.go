//go:build matrix

package manager

import (
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/test/mototest"
	"github.com/captf/captf-runner/internal/test/tools"
)

const (
	awsPayload    = "aws_s3_object"
	awsAttachment = "aws_lb_target_group_attachment"
	awsPolicy     = "aws_autoscaling_policy"
)

// awsWrites has the names of calls for the gate.
var awsWrites = map[string]string{
	"RunInstances": launch, "StopInstances": stop, "TerminateInstances": terminate, "RegisterTargets": awsAttachment, "PutScalingPolicy": awsPolicy,
}

// elements returns the texts of the elements with a name.
func elements(xml, name string) (texts []string) {
	for _, m := range regexp.MustCompile("<"+name+">([^<]*)<").FindAllStringSubmatch(xml, -1) {
		texts = append(texts, m[1])
	}
	return texts
}

// startAWS starts moto, with what a cluster has made.
func startAWS(t *testing.T) *cloud {
	moto, g := mototest.Start(t), &gate{}
	ec2 := func(form, element string) []string { return elements(moto.Query(t, "ec2", form), element) }
	elb := func(form, element string) []string {
		return elements(moto.Query(t, "elasticloadbalancing", "Version=2015-12-01&"+form), element)
	}
	const zone = mototest.Region + "a"
	vpc := ec2("Action=CreateVpc&CidrBlock=10.0.0.0/16", "vpcId")[0]
	outputs := map[string]string{
		"zone": zone, "bucket": "bootstrap", "image": ec2("Action=DescribeImages&Owner.1=amazon", "imageId")[0],
		"subnet":  ec2("Action=CreateSubnet&CidrBlock=10.0.0.0/24&AvailabilityZone="+zone+"&VpcId="+vpc, "subnetId")[0],
		"group":   ec2("Action=CreateSecurityGroup&GroupName=nodes&GroupDescription=nodes&VpcId="+vpc, "groupId")[0],
		"targets": elb("Action=CreateTargetGroup&Name=api&Protocol=TCP&Port=6443&VpcId="+vpc, "TargetGroupArn")[0],
	}
	moto.REST(t, "s3", http.MethodPut, "/bootstrap", "")
	moto.Intercept(func(call mototest.Call) mototest.Fate {
		write := awsWrites[call.Action]
		if strings.HasPrefix(call.Action, "PUT /bootstrap/") {
			write = awsPayload
		}
		if arrives, answers := g.admit(write); !answers {
			return mototest.Fate{Lost: !arrives, Held: make(chan struct{})}
		}
		return mototest.Fate{}
	})
	objects := func() []string {
		return slices.Concat(
			ec2("Action=DescribeInstances&Filter.1.Name=instance-state-name&Filter.1.Value.1=pending&Filter.1.Value.2=running&Filter.1.Value.3=stopped", "instanceId"),
			elements(moto.REST(t, "s3", http.MethodGet, "/bootstrap", ""), "Key"),
			elb("Action=DescribeTargetHealth&TargetGroupArn="+url.QueryEscape(outputs["targets"]), "Id"),
			ec2("Action=DescribeLaunchTemplates", "launchTemplateId"),
			elements(moto.Query(t, "autoscaling", "Action=DescribeAutoScalingGroups"), "AutoScalingGroupARN"),
			elements(moto.Query(t, "autoscaling", "Action=DescribePolicies"), "PolicyARN"))
	}
	return &cloud{gate: g, mirror: tools.AWS(t), env: moto.Env(), outputs: outputs, objects: objects}
}

//go:build matrix

package cloud

import (
	"regexp"
	"strings"
	"testing"

	"github.com/captf/captf-runner/e2e/internal/harness"
	"github.com/captf/captf-runner/internal/text/advice"
	"github.com/captf/captf-runner/runner/result"
)

const machine = provider + `
resource "aws_instance" "node" {
  ami           = "ami-12c6146b"
  instance_type = "t3.micro"
  tags          = { Name = "shop" }
}`

// stranger starts an instance with all the arguments of machine, and returns its ID.
func (s *site) stranger(t *testing.T) string {
	t.Helper()
	id := regexp.MustCompile(`<instanceId>(.*?)<`).FindStringSubmatch(s.cloud.Query(t, "ec2", "Action=RunInstances&MinCount=1&MaxCount=1&ImageId=ami-12c6146b&InstanceType=t3.micro"+
		"&TagSpecification.1.ResourceType=instance&TagSpecification.1.Tag.1.Key=Name&TagSpecification.1.Tag.1.Value=shop"))[1]
	s.foreign = append(s.foreign, "aws_instance "+id)
	return id
}

// killMachine kills an apply whose request for the instance gets no answer.
func (s *site) killMachine(t *testing.T, arrives bool) {
	t.Helper()
	s.killUnanswered(t, "aws_instance", "RunInstances", arrives)
}

func TestStrangerBesideOurs(t *testing.T) {
	s := newSite(t, "terraform", machine)
	s.killMachine(t, true)
	ours := strings.TrimPrefix(without(s.world(t), s.foreign)[0], "aws_instance ")
	theirs := s.stranger(t)
	o := s.Must(t, result.ExitPerson, "destroy", s.nextJob(t)...)
	harness.CheckText(t, o.Result.Error.Resources[0].Summary, []string{ours, theirs})
	s.answer(t, o, "to accept "+ours)
	s.wantConverged(t, s.Must(t, 0, "destroy", s.nextJob(t)...), 0)
}

// It is the only match, and has our tags.
func TestStrangerInsteadOfOurs(t *testing.T) {
	s := newSite(t, "tofu", machine)
	theirs := s.stranger(t)
	s.killMachine(t, false)
	o := s.Must(t, result.ExitPerson, "destroy", s.nextJob(t)...)
	s.answer(t, o, "to reject "+theirs+advice.Aside(advice.Rejection))
	s.wantConverged(t, s.Must(t, 0, "destroy", s.nextJob(t)...), 0)
}

// An empty listing proves nothing about a create that had other arguments.
func TestNothingWasCreated(t *testing.T) {
	s := newSite(t, "tofu", machine)
	s.killMachine(t, false)
	s.Write(t, "main.tf", strings.Replace(machine, "shop", "store", 1))
	s.Must(t, result.ExitPerson, "destroy", s.nextJob(t, "--on-unknown", "stop")...)
	s.Write(t, "main.tf", machine)
	s.wantConverged(t, s.Must(t, 0, "destroy", s.nextJob(t, "--on-unknown", "stop")...), 0)
}

// The data source of a volume accepts tags and ignores them, so it would also return the stranger's
// disk. Neither the key pair nor the attachment imports by its ID.
func TestTypesBeyondTheStack(t *testing.T) {
	s := newSite(t, "tofu", provider+`
resource "aws_key_pair" "key" {
  key_name   = "shop"
  public_key = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIOMqqnkVzrm0SdG6UOoqKLsabgH5C9okWi0dh2l9GKJl"
}
resource "aws_iam_role" "node" {
  name               = "shop-node"
  assume_role_policy = jsonencode({ Version = "2012-10-17", Statement = [{ Effect = "Allow", Action = "sts:AssumeRole", Principal = { Service = "ec2.amazonaws.com" } }] })
}
resource "aws_iam_policy" "read" {
  policy = jsonencode({ Version = "2012-10-17", Statement = [{ Effect = "Allow", Action = "ec2:DescribeVpcs", Resource = "*" }] })
}
resource "aws_iam_role_policy_attachment" "read" {
  role       = aws_iam_role.node.name
  policy_arn = aws_iam_policy.read.arn
}
resource "aws_ebs_volume" "data" {
  availability_zone = "us-east-1a"
  size              = 1
  tags              = { Name = "data" }
  depends_on        = [aws_iam_role_policy_attachment.read, aws_key_pair.key]
}`)
	s.stranger(t)
	s.killUnanswered(t, "aws_ebs_volume", "CreateVolume", true, "--checkpoint=false")
	o := s.Must(t, result.ExitPerson, "destroy", s.nextJob(t)...)
	s.answer(t, o, regexp.MustCompile(`to accept vol-\w+`).FindString(o.Stdout))
	s.wantConverged(t, s.Must(t, 0, "destroy", s.nextJob(t)...), 0)
	volumes, keys := s.cloud.Query(t, "ec2", "Action=DescribeVolumes"), s.cloud.Query(t, "ec2", "Action=DescribeKeyPairs")
	if strings.Count(volumes, "<availabilityZone>") != 1 || strings.Contains(volumes, ">data<") || strings.Contains(keys, "shop") {
		t.Errorf("want only the stranger's disk\n%s\n%s", volumes, keys)
	}
}

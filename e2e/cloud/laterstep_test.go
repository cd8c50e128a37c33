//go:build matrix

package cloud

import (
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/captf/captf-runner/internal/test/mototest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

const laterStepsRoot = `
variable "release" { default = 1 }
resource "aws_instance" "shop" {
  ami           = "ami-12c6146b"
  instance_type = "m${3 + var.release}.large"
}
resource "aws_iam_role" "shop" {
  name               = "shop"
  assume_role_policy = jsonencode({ Version = "2012-10-17", Statement = [{ Effect = "Allow", Action = "sts:AssumeRole", Principal = { Service = "lambda.amazonaws.com" } }] })
}
resource "aws_lambda_function" "shop" {
  function_name = "shop"
  role          = aws_iam_role.shop.arn
  filename      = "code.zip"
  handler       = "f.h"
  runtime       = "python3.12"
  timeout       = var.release
  publish       = true
}
resource "aws_ssm_parameter" "dependent" {
  name       = "release"
  type       = "String"
  value      = "release-${var.release}"
  depends_on = [aws_instance.shop, aws_lambda_function.shop]
}`

// The machine has its new type but was not started, and the function has its new settings but no new version.
func TestUpdatesThatAreCutOffBeforeTheirLastStep(t *testing.T) {
	unfinished := []string{"aws_instance.shop", "aws_lambda_function.shop"}
	s := newSite(t, tools.EitherRuntime(t)[0].Name, provider+laterStepsRoot)
	s.Write(t, "code.zip", largeZip(t))
	s.Must(t, 0, "apply")
	s.Write(t, "terraform.tfvars.json", `{"release": 2}`)
	release := s.cloud.Intercept(func(c mototest.Call) mototest.Fate {
		return mototest.Fate{Lost: c.Action == "StartInstances" || c.Action == "POST /2015-03-31/functions/shop/versions"}
	})
	l := s.Start(t, "apply")
	l.AwaitLong(t, "both last steps are held", func() bool { return s.cloud.Held() == 2 })
	l.Signal(t, syscall.SIGTERM)
	l.Finish(t)
	release()

	o := s.Must(t, result.ExitPerson, "apply")
	wantInLog(t, o, "start it", "publish a version")
	parameter := s.cloud.JSON(t, mototest.Region, "ssm", "AmazonSSM.GetParameter", `{"Name": "release"}`)
	if !slices.Equal(asked(o), unfinished) || !strings.Contains(parameter, "release-1") {
		t.Fatalf("want a stop for both, before the dependent changes: %s\n%s", parameter, o)
	}

	machine := onlyMatch(t, `<instanceId>(.*?)<`, s.cloud.Query(t, "ec2", "Action=DescribeInstances"))
	s.cloud.Query(t, "ec2", "Action=StartInstances&InstanceId.1="+machine)
	o = s.Must(t, result.ExitPerson, "apply") // no status shows whether a version was published
	if !slices.Equal(asked(o), unfinished[1:]) {
		t.Fatalf("want a stop for the function alone\n%s", o)
	}
	s.dismiss(t, "aws_lambda_function.shop")
	s.Must(t, 0, "apply")
}

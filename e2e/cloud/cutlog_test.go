//go:build matrix

package cloud

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/captf/captf-runner/internal/stored/journal"
	"github.com/captf/captf-runner/internal/test/awscut"
	"github.com/captf/captf-runner/internal/test/mototest"
	"github.com/captf/captf-runner/internal/test/tools"
	"github.com/captf/captf-runner/runner/result"
)

// longBodies has a policy whose request, and a task definition and a service whose answers, are too long for the log.
const longBodies = `
resource "aws_iam_role" "shop" {
  name               = "shop"
  assume_role_policy = jsonencode({ Version = "2012-10-17", Statement = [{ Effect = "Allow", Action = "sts:AssumeRole", Principal = { Service = "ecs.amazonaws.com" } }] })
}
resource "aws_iam_role_policy" "long" {
  role = aws_iam_role.shop.name
  policy = jsonencode({
    Version   = "2012-10-17"
    Statement = [for i in range(12) : { Effect = "Allow", Action = "s3:GetObject", Resource = "arn:aws:s3:::shop-${i}/*" }]
  })
}
resource "aws_ecs_task_definition" "long" {
  family = "long"
  container_definitions = jsonencode([{
    name = "shop", image = "shop", memory = 128, essential = true
    environment = [for i in range(100) : { name = "SETTING_${i}", value = "the value of a setting" }]
  }])
  depends_on = [aws_ecs_task_definition.short]
}
resource "aws_ecs_task_definition" "short" {
  family                = "short"
  container_definitions = jsonencode([{ name = "shop", image = "shop", memory = 128, essential = true }])
}
resource "aws_ecs_cluster" "shop" { name = "shop" }
resource "aws_ecs_service" "shop" {
  name                  = "shop"
  cluster               = aws_ecs_cluster.shop.arn
  task_definition       = aws_ecs_task_definition.short.arn
  desired_count         = 2
  wait_for_steady_state = true
}
resource "aws_ssm_parameter" "dependent" {
  name  = "service"
  type  = "String"
  value = aws_ecs_service.shop.name
}`

func TestCreatesWhoseBodiesTheLogCutsFinishAlone(t *testing.T) {
	s := newSite(t, tools.EitherRuntime(t)[0].Name, provider+longBodies)
	cloud := &busyAWS{}
	cloud.setPhase(cutOff)
	var isKilled atomic.Bool
	defer s.cloud.Intercept(func(c mototest.Call) mototest.Fate {
		fate := cloud.decide(c)
		readsLongOne := c.Action == "GetRolePolicy" || c.Action == "DescribeTaskDefinition" && strings.Contains(c.Body, "/long:")
		fate.Lost = readsLongOne && !isKilled.Load()
		return fate
	})()
	debugLog := filepath.Join(t.TempDir(), "debug.log")
	s.killWhen(t, "the three creates are accepted", func(r journal.Run) bool {
		_, _, services := count(r, "aws_ecs_service")
		return services == 1 && s.cloud.Held() == 2 && !slices.ContainsFunc(r.Receipts, func(r journal.Receipt) bool { return len(r.Identifiers) == 0 })
	}, "--debug-log", debugLog)
	isKilled.Store(true)
	if logged, err := os.ReadFile(debugLog); !strings.Contains(string(logged), awscut.Mark+`"`) {
		t.Fatalf("the log has no body that is cut within its line: %v", err)
	}

	l := s.Start(t, "apply", s.nextJob(t)...)
	awaitWaiting(t, l, cloud, "aws_ecs_service.shop")
	cloud.setPhase(settled)
	o := wantExitCode(t, l, 0)
	wantWrites(t, cloud, map[string]int{"PutRolePolicy": 1, "RegisterTaskDefinition": 2, "CreateService": 1, "PutParameter": 1})
	if missing := without([]string{"aws_ecs_service.shop", "aws_ecs_task_definition.long", "aws_iam_role_policy.long"}, fates(o, result.FateFound)); len(missing) > 0 {
		t.Errorf("not found: %v\n%s", missing, o)
	}
}

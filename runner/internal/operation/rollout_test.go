package operation

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/captf/captf-runner/internal/stored/cause"
	"github.com/captf/captf-runner/runner/internal/recovery/object"
	"github.com/captf/captf-runner/runner/naming"
	"github.com/captf/captf-runner/runner/result"
)

const deployment = "kubernetes_deployment_v1.shop"

// The Deployment as an API server returns it. OURS stands for its UID.
const (
	rollingOut = `{"metadata": {"uid": "OURS", "generation": 2}, "status": {"observedGeneration": 1}}`
	rolledOut  = `{"metadata": {"uid": "OURS", "generation": 2}, "status": {"observedGeneration": 2}}`
	namesake   = `{"metadata": {"uid": "another"}}`
)

// cutOffRollout leaves a rollout whose status the provider may not read. The runner's own client gets these answers,
// of which it repeats the last.
func (s *stack) cutOffRollout(answers ...string) {
	s.cutOff(deployment)
	s.Arrive(deployment)
	s.Edits[deployment] = map[string]string{"wait_for_rollout": "true"}
	s.answer(answers...)
}

func (s *stack) answer(answers ...string) {
	stored, err := object.ReadState(s.State, func(at string) bool { return at == deployment })
	must(s.t, err)
	get := func(_ context.Context, path, plural, namespace, name string) ([]byte, error) {
		answer := answers[0]
		answers = answers[min(1, len(answers)-1):]
		isRight := slices.Equal([]string{path, plural, namespace, name}, []string{"/apis/apps/v1", "deployments", "default", "shop"})
		switch {
		case answer == "forbidden" || !isRight:
			return nil, apierrors.NewForbidden(schema.GroupResource{}, name, errors.New("no"))
		case answer == "unavailable":
			return nil, apierrors.NewServiceUnavailable("later")
		}
		return []byte(strings.Replace(answer, "OURS", stored[0].Attributes["metadata.0.uid"], 1)), nil
	}
	s.adjust = func(o *Operation) { o.Waits.GetObject = get }
}

func TestRolloutIsAwaitedWithoutAClusterWideRight(t *testing.T) {
	eitherWay(t, "kubernetes", []string{deployment, dependent}, func(t *testing.T, s *stack) {
		s.cutOffRollout("unavailable", rollingOut, rolledOut)
		s.applyCalmly("its rollout has not begun")
		s.wantApplied(dependent)
		s.wantOnRecord()
	})
}

func TestUnreadableRolloutNeedsANewPlan(t *testing.T) {
	for _, answer := range []string{"forbidden", namesake} {
		s := newStack(t, "kubernetes", deployment, dependent)
		s.approve()
		s.cutOffRollout(answer)
		out := s.apply(result.ExitPerson, "list customresourcedefinitions")
		if stop := cause.Decode(out.Error.Cause); stop == nil || !stop.NeedsPlan {
			t.Errorf("the advice would be the same command: %+v", stop)
		}
		s.wantStop(deployment, "cannot be read")
		s.wantOnRecord(deployment)
	}
}

func TestStuckRolloutStaysOnRecordUntilItIsReady(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newStack(t, "kubernetes", deployment, dependent)
		s.onUnknown = naming.OnUnknownContinue
		s.cutOffRollout(rollingOut)
		s.apply(result.ExitFailed, "its timeout has passed")
		s.wantApplied()
		s.apply(0, doubting, "its rollout has not begun")
		s.wantOnRecord(deployment)
		s.answer(rolledOut)
		s.applyCalmly()
		s.wantOnRecord()
	})
}

func TestRetryAsksAboutARolloutThatItCannotSee(t *testing.T) {
	for name, tt := range map[string]struct {
		code    int
		arrange func(*stack)
	}{
		"a retry":          {result.ExitPerson, func(*stack) {}},
		"told to continue": {0, func(s *stack) { s.onUnknown = naming.OnUnknownContinue }},
		"another root":     {0, (*stack).changeRoot},
		"it does not wait": {0, func(s *stack) { s.Edits[deployment]["wait_for_rollout"] = "false" }},
		"under CAPTF":      {0, func(s *stack) { s.alsoAdjust(func(o *Operation) { o.Waits.OffersNextPlan = true }) }},
		"another root is no answer": {result.ExitPerson, func(s *stack) {
			s.apply(result.ExitPerson)
			s.changeRoot()
		}},
	} {
		inBubble(t, name, func(t *testing.T) {
			s := newStack(t, "kubernetes", deployment, dependent)
			s.cutOffRollout("forbidden")
			tt.arrange(s)
			if s.apply(tt.code); tt.code != 0 {
				s.apply(tt.code, "cannot be read", "--dismiss "+deployment)
				s.dismiss(deployment)
				s.applyCalmly()
			}
			s.wantApplied(dependent)
		})
	}
}

package swap

import (
	"context"
	"errors"
	"io"
	"testing"
	"testing/synctest"
	"time"
)

func TestRepeatEndsWithTheFirstOtherOutcome(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, want := range []error{nil, io.EOF} {
			var tries int
			err := Repeat(t.Context(), func() error {
				if tries++; tries < 100 {
					return ErrConflict
				}
				return want
			})
			if !errors.Is(err, want) || tries != 100 {
				t.Errorf("%v after %d tries, want %v", err, tries, want)
			}
		}
	})
}

func TestRepeatPausesUntilItsContextEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
		defer cancel()
		var tries int
		err := Repeat(ctx, func() error {
			if tries++; tries > 100 {
				t.Fatal("it does not pause")
			}
			return ErrConflict
		})
		if !errors.Is(err, context.DeadlineExceeded) || !errors.Is(err, ErrConflict) {
			t.Errorf("the error is %v", err)
		}
	})
}

package tools

import (
	"fmt"
	"runtime"
	"testing"
)

// fatalTB records the message with which a helper ends the test.
type fatalTB struct {
	testing.TB
	message string
}

func (*fatalTB) Helper() {}

func (tb *fatalTB) Fatal(args ...any) {
	tb.message = fmt.Sprint(args...)
	runtime.Goexit()
}

func (tb *fatalTB) Fatalf(format string, args ...any) { tb.Fatal(fmt.Sprintf(format, args...)) }

// fatalOf runs f as a separate test and returns its fatal message, or "" if it had none.
func fatalOf(f func(testing.TB)) string {
	tb := &fatalTB{}
	done := make(chan struct{})
	go func() {
		defer close(done)
		f(tb)
	}()
	<-done
	return tb.message
}

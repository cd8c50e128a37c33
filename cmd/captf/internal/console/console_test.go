package console

import (
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/synctest"
)

func TestQuestionHasTheScreenAndTheKeyboardToItself(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		keys, keyboard := io.Pipe()
		var screen strings.Builder
		c := New(keys, &screen)
		net, app := c.Window("net"), c.Window("app")
		c.SetStatus("only a terminal shows this")
		fmt.Fprint(app, "a diff\nin one piece\n")

		line, end := net.Ask()
		fmt.Fprint(net, "apply net? ")
		fmt.Fprintln(app, "meanwhile")
		fmt.Fprintln(keyboard, "yes")
		fmt.Fprint(net, <-line)
		end()

		fmt.Fprintln(keyboard, "yes")
		synctest.Wait()
		line, end = app.Ask()
		_ = keyboard.Close()
		if got := <-line; got != "" {
			t.Errorf("a line from before the question answers it: %q", got)
		}
		end()
		line, end = app.Ask()
		<-line // a closed keyboard answers at once
		end()

		if want := "[app] a diff\n[app] in one piece\napply net? yes\n[app] meanwhile\n"; screen.String() != want {
			t.Errorf("got\n%swant\n%s", &screen, want)
		}
	})
}

package main

import (
	"slices"
	"strings"

	"github.com/spf13/pflag"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/captf/captf-runner/internal/cli/cmdline"
	"github.com/captf/captf-runner/internal/text/shell"
)

// programs holds how the commands begin that captf suggests to the user: the program, and the flags that choose the
// cluster.
type programs struct {
	captf   string // this program, as it was started
	kubectl string
}

// programs returns the beginnings of suggested commands. They repeat the user's flags that chose the cluster, because a
// copied command could otherwise go to another one.
func (a *app) programs() programs {
	flags := a.flags.given()
	p := programs{captf: a.name + flags, kubectl: "kubectl" + flags}
	if a.stackFile != "" && cmdline.Supplied(a.flags.flags.Lookup(cmdline.StackFileFlag)) == 0 {
		p.captf += " --" + cmdline.StackFileFlag + "=" + shell.Quote(a.stackFile)
	}
	return p
}

// unshown are the flags left out of commands to copy: those commands set the namespace themselves,
// a token is secret, and kubectl has no stack file.
var unshown = []string{clientcmd.FlagNamespace, clientcmd.FlagBearerToken, cmdline.StackFileFlag}

// given returns the flags that choose the cluster and the user, as they were given, quoted for a
// shell. Each has a leading space.
func (f *configFlags) given() string {
	var text strings.Builder
	add := func(name, value string) { text.WriteString(" --" + name + "=" + shell.Quote(value)) }
	f.flags.VisitAll(func(flag *pflag.Flag) {
		list, several := flag.Value.(pflag.SliceValue)
		switch {
		case !flag.Changed || slices.Contains(unshown, flag.Name):
		case several:
			for _, value := range list.GetSlice() {
				add(flag.Name, value)
			}
		default:
			add(flag.Name, flag.Value.String())
		}
	})
	return text.String()
}

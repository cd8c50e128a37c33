//go:build integration

package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/test/filetest"
	"github.com/captf/captf-runner/internal/test/jobtest"
	"github.com/captf/captf-runner/internal/test/kubetest"
)

func TestOutputThatCannotBePassedOnIsRefused(t *testing.T) {
	w := newWorkshop(t, "net:\nnew:\nwhole:\napp: {var-from: id=net.id}")
	w.check(w.kubelet(w.namespace, "net").WriteState(t.Context(), 1, `{"id":{"type":"string","value":"a"},"key":{"type":"string","value":"hunter2","sensitive":true}}`))
	w.check(w.kubelet(w.namespace, "whole").WriteState(t.Context(), 1,
		`{"module":{"type":["object",{"id":"string","none":"string"}],"value":{"id":"hunter2","none":null},"sensitive":true}}`))
	plan := func(flags string, code int, texts ...string) {
		t.Helper()
		if e := w.start("launch plan --dry-run "+flags).ends(code, texts...); strings.Contains(e.out+e.err, "hunter2") {
			t.Errorf("%s shows the secret:\n%s%s", flags, e.out, e.err)
		}
	}
	plan("app", 0)
	plan("app --var-from secret=net.key", 0)
	plan("app --var-from secret=whole.id", 0)
	plan("app --var-from id=net.key", 2, "the output is sensitive")
	plan("app --var-from id=whole.id", 2, "the output is sensitive")
	plan("app --var-from secret=net.key --root /src", 2, "the output is sensitive")
	plan("app --var-from secret=whole.none", 1, "is null; apply whole first")
	plan("app --var-from id=net.other", 1, `no output "other"`, "apply net first")
	plan("app --var-from id=new.id", 1, "has no state of new; apply new first")
	plan("app --var-from id=new.id --var id=typed", 0)
	plan("app --var-from undeclared=net.id", 2, "declares no variable undeclared")
	plan("app --var-from id=nte.id", 2, `has no stack "nte"`)
	plan("net --var-from id=app.id", 2, "in a circle")

	filetest.Put(t, filepath.Join(w.dir, "root/override.tf"), `variable "secret" { sensitive = false }`)
	plan("app --var-from secret=net.key", 2, "the output is sensitive")
	filetest.Put(t, filepath.Join(w.dir, "root/override.tofu"), "") // Terraform still reads the other file
	plan("app --var-from secret=net.key", 2, "the output is sensitive")
}

func TestOutputIsReadWhereItsStackIs(t *testing.T) {
	w := newWorkshop(t, "app:")
	other := kubetest.Shared(t).Namespace(t)
	w.check(w.kubelet(other, "net").WriteState(t.Context(), 1, withID("a")))
	for _, row := range []struct {
		net, app, typed string
		code            int
	}{
		{net: "namespace: " + other},
		{net: "namespace: " + other, typed: "-n " + w.namespace},
		{typed: "-n " + other},
		{code: 1},
		{app: "namespace: " + other, code: 1},
		{net: "context: unknown, namespace: " + other, code: 1},
	} {
		w.list("net: {" + row.net + "}\napp: {var-from: id=net.id, " + row.app + "}")
		w.start("launch plan app --dry-run " + row.typed).ends(row.code)
	}
}

func TestReaderWaitsForARunningApply(t *testing.T) {
	w := newWorkshop(t, "net:\napp: {var-from: id=net.id}")
	w.check(w.kubelet(w.namespace, "net").WriteState(t.Context(), 1, withID("old")))
	net := w.start("launch apply net --auto-approve")
	net.job("net")
	impatient, app := w.start("launch apply app --auto-approve"), w.start("launch apply app --auto-approve")
	impatient.awaitText("waiting for net")
	impatient.interrupts <- os.Interrupt
	impatient.ends(3, "no job was created")
	app.awaitText("waiting for net")
	net.end("net", setsID("new"))
	if files := app.end("app", setsID("b")); !strings.Contains(files, `{"id":"new"}`) {
		t.Errorf("the reader has got %q", files)
	}
	net.ends(0)
	app.ends(0)

	t.Log("a plan changes no output")
	plan := w.start("launch plan net")
	plan.job("net")
	w.start("launch plan app --dry-run").ends(0)
	plan.interrupts <- os.Interrupt
	plan.ends(3)
}

func TestOnlyAnApplyChangesWhereAnEphemeralOutputIsRead(t *testing.T) {
	w := newWorkshop(t, "app:")
	filetest.Put(t, filepath.Join(w.dir, "root/token.tf"), `variable "token" { ephemeral = true }`)
	other := kubetest.Shared(t).Namespace(t)
	w.check(w.kubelet(other, "net").WriteState(t.Context(), 1, withID("first")))
	for _, stack := range []string{"net", "dns"} {
		w.check(w.kubelet(w.namespace, stack).WriteState(t.Context(), 1, withID("unreviewed")))
	}
	gets := func(line, message, want string) {
		t.Helper()
		c := w.start(line)
		if files := c.end("app", jobtest.End{Message: message, Serial: 1, Vouches: true}); !strings.Contains(files, `{"token":"`+want+`"}`) {
			t.Errorf("%s: the Job has got %q, want the token %s", line, files, want)
		}
		c.ends(0)
	}
	const applied, checked = `{"version":1,"op":"apply","ephemeral":["token"],"error":null}`, `{"version":1,"op":"drift","drift":{},"error":null}`
	net := "net: {namespace: " + other + "}\n"
	w.list(net + "app: {var-from: token=net.id}")
	gets("launch apply app --auto-approve", applied, "first")
	w.check(w.kubelet(other, "net").WriteState(t.Context(), 2, withID("renewed")))
	w.start("launch plan app --changed").ends(0, "unchanged")

	for _, stacks := range []string{"net:\napp: {var-from: token=net.id}", net + "dns:\napp: {var-from: token=dns.id}"} {
		w.list(stacks)
		gets("launch drift app", checked, "renewed")
	}
	gets("launch apply app --changed --auto-approve", applied, "unreviewed")
	gets("launch drift app", checked, "unreviewed")
}

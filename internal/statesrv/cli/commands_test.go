package cli_test

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/binary"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"syscall"
	"unicode/utf16"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/captf/captf-runner/internal/test/pki"
)

// These script commands need no process of their own.

// check ends the script if err is not nil.
func check(ts *testscript.TestScript, err error) { ts.Check(err) }

// until repeats a command until it succeeds.
func until(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 1 {
		ts.Fatalf("usage: until COMMAND...")
	}
	wait(ts, func() bool { return ts.Exec(args[0], args[1:]...) == nil })
}

// appendLine appends a line to a file. The line consists of the arguments, in which stdout stands
// for the output of the last command.
func appendLine(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: appendline FILE TEXT...")
	}
	var line strings.Builder
	for _, arg := range args[1:] {
		if arg == "stdout" {
			arg = strings.TrimSpace(ts.ReadFile("stdout"))
		}
		line.WriteString(arg)
	}
	file := ts.MkAbs(args[0])
	data, err := os.ReadFile(file)
	check(ts, err)
	check(ts, os.WriteFile(file, fmt.Appendln(data, line.String()), 0o600))
}

// envFile sets a variable to the content of a file.
func envFile(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 2 {
		ts.Fatalf("usage: envfile NAME FILE")
	}
	ts.Setenv(args[0], ts.ReadFile(args[1]))
}

// hangup sends SIGHUP to the processes in the background.
func hangup(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 0 {
		ts.Fatalf("usage: hangup")
	}
	for _, cmd := range ts.BackgroundCmds() {
		check(ts, cmd.Process.Signal(syscall.SIGHUP))
	}
}

// fetch prints the content of a URL, which must answer with 200.
func fetch(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 {
		ts.Fatalf("usage: fetch URL")
	}
	status, body := get(ts, args[0])
	if status != http.StatusOK {
		ts.Fatalf("%s: %d\n%s", args[0], status, body)
	}
	_, err := ts.Stdout().Write(body)
	check(ts, err)
}

// answers checks the status with which a URL answers, optionally for another Host header.
func answers(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 || len(args) > 3 {
		ts.Fatalf("usage: answers STATUS URL [HOST]")
	}
	if status, body := get(ts, args[1], args[2:]...); fmt.Sprint(status) != args[0] {
		ts.Fatalf("%s: %d, want %s\n%s", args[1], status, args[0], body)
	}
}

// get sends a request without changing the path, and does not follow redirects.
func get(ts *testscript.TestScript, url string, host ...string) (status int, body []byte) {
	req, err := http.NewRequest(http.MethodGet, url, nil)
	check(ts, err)
	if len(host) > 0 {
		req.Host = host[0]
	}
	resp, err := http.DefaultTransport.RoundTrip(req)
	check(ts, err)
	defer resp.Body.Close()
	body, err = io.ReadAll(resp.Body)
	check(ts, err)
	return resp.StatusCode, body
}

// certificates creates a directory with a certificate authority, and certificates for a server and
// the users ann and eve.
func certificates(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 {
		ts.Fatalf("usage: certificates DIR")
	}
	dir := ts.MkAbs(args[0])
	check(ts, os.Mkdir(dir, 0o700))
	ca, err := pki.New("test")
	check(ts, err)
	check(ts, os.WriteFile(dir+"/ca.crt", ca.PEM(), 0o600))
	for name, template := range map[string]*x509.Certificate{
		"server": pki.Serving("server"),
		"ann":    pki.Client(pkix.Name{CommonName: "ann"}),
		"eve":    pki.Client(pkix.Name{CommonName: "eve"}),
	} {
		cert, key, err := ca.Issue(template)
		check(ts, err)
		check(ts, os.WriteFile(dir+"/"+name+".crt", cert, 0o600))
		check(ts, os.WriteFile(dir+"/"+name+".key", key, 0o600))
	}
}

// saveAs copies a file as a program on Windows would save it.
func saveAs(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 3 {
		ts.Fatalf("usage: saveas bom|powershell|ansi FROM TO")
	}
	text := ts.ReadFile(args[1])
	wide, err := binary.Append(nil, binary.LittleEndian, utf16.Encode([]rune("\ufeff"+strings.ReplaceAll(text, "\n", "\r\n"))))
	ts.Check(err)
	saved := map[string]string{"bom": "\ufeff" + text, "powershell": string(wide), "ansi": strings.ReplaceAll(text, "é", "\xe9")}
	ts.Check(os.WriteFile(ts.MkAbs(args[2]), []byte(saved[args[0]]), 0o600))
}

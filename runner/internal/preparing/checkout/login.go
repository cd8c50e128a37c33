package checkout

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/captf/captf-runner/internal/options/gitsource"
	"github.com/captf/captf-runner/internal/text/shell"
	"github.com/captf/captf-runner/runner/internal/preparing/input"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
)

// strictSSH is an ssh command that never prompts, trusts no unknown host, and notices a dead connection.
const strictSSH = "ssh -o BatchMode=yes -o StrictHostKeyChecking=yes -o ConnectTimeout=30 -o ServerAliveInterval=20"

// defaultUsername is sent with a token if no user name is given. It suits the servers that look only at the token.
const defaultUsername = "x-access-token"

// Login is what git logs in with. It may be empty.
type Login struct {
	username, token string
	key, knownHosts string
	settings        int // GIT_CONFIG_COUNT: how many settings the environment already gives to git
}

// ReadLogin reads the git credentials from an environment. It trims them, because a value that was made from a file
// ends in a newline.
func ReadLogin(environ []string) Login {
	get := func(name string) string { return strings.TrimSpace(input.Getenv(environ, name)) }
	settings, _ := strconv.Atoi(get("GIT_CONFIG_COUNT"))
	return Login{get(gitsource.EnvUsername), get(gitsource.EnvToken), get(gitsource.EnvSSHKey), get(gitsource.EnvKnownHosts), settings}
}

// Secrets returns what must not be shown.
func (l Login) Secrets() (all []string) {
	if l.token != "" {
		all = append(all, l.token, base64.StdEncoding.EncodeToString([]byte(l.user()+":"+l.token)))
	}
	if l.key != "" {
		all = append(all, l.key)
	}
	return all
}

func (l Login) user() string { return cmp.Or(l.username, defaultUsername) }

// check returns an error if a part of the login is missing.
func (l Login) check(source gitsource.Source) error {
	switch {
	case source.SSH && l.key == "":
		return failure.Usagef("--root %s needs a private key: give it in a Secret, as %s", source, gitsource.EnvSSHKey)
	case l.key != "" && l.knownHosts == "":
		return failure.Usagef("%s is missing, and no host is trusted on first use: give the server's lines of a known_hosts file", gitsource.EnvKnownHosts)
	case l.username != "" && l.token == "":
		return failure.Usagef("%s is set without %s", gitsource.EnvUsername, gitsource.EnvToken)
	}
	return nil
}

// Write puts the login into files in a new directory, and returns the NAME=value pairs that make any
// git use them. The pairs contain no secret.
func (l Login) Write(dir string, source gitsource.Source) (env []string, err error) {
	if err := l.check(source); err != nil {
		return nil, err
	}
	err = os.Mkdir(dir, 0o700)
	file := func(name, text string) string {
		path := filepath.Join(dir, name)
		if err == nil { // others may be able to read a directory that exists already
			err = os.WriteFile(path, []byte(strings.ReplaceAll(text, "\r\n", "\n")+"\n"), 0o600)
		}
		return path
	}
	if l.token != "" {
		server := url.URL{Scheme: "https", Host: source.Host}
		helper := "credential." + server.String() + ".helper"
		server.User = url.UserPassword(l.user(), l.token)
		env = l.configure(
			// An empty value turns off the image's helpers, which could answer first or store the token.
			setting{helper, ""},
			setting{helper, "store --file=" + shell.Quote(file("credentials", server.String()))},
		)
	}
	if l.key != "" {
		env = append(env, "GIT_SSH_COMMAND="+strictSSH+" -F /dev/null -o IdentitiesOnly=yes -o IdentityAgent=none -o GlobalKnownHostsFile=/dev/null"+
			sshPath("IdentityFile", file("key", l.key))+sshPath("UserKnownHostsFile", file("known_hosts", l.knownHosts)))
	}
	if err != nil {
		return nil, failure.Workdir(err)
	}
	return env, nil
}

type setting struct{ key, value string }

// configure returns the GIT_CONFIG_* variables that add these settings after the ones that the environment already has.
func (l Login) configure(settings ...setting) []string {
	env := []string{fmt.Sprintf("GIT_CONFIG_COUNT=%d", l.settings+len(settings))}
	for i, s := range settings {
		env = append(env, fmt.Sprintf("GIT_CONFIG_KEY_%d=%s", l.settings+i, s.key), fmt.Sprintf("GIT_CONFIG_VALUE_%d=%s", l.settings+i, s.value))
	}
	return env
}

// sshPath returns an option of ssh that names a file. The shell reads it first, and then ssh, which
// splits it at spaces and expands %.
func sshPath(option, path string) string {
	return " -o " + shell.Quote(option+`="`+strings.NewReplacer(`%`, `%%`, `"`, `\"`, `\`, `\\`).Replace(path)+`"`)
}

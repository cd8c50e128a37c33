// Package gitsource reads the address of a root module in a git repository, which is written like the
// source of a module: git::REMOTE//DIRECTORY?ref=REF.
package gitsource

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/captf/captf-runner/internal/text/lazyregexp"
)

const prefix = "git::"

// Example is a valid source, which messages show as an example.
const Example = prefix + "https://example.com/infra.git//envs/prod?ref=main"

// These environment variables hold the git credentials. They are not flags, because everybody can read the arguments of
// a process.
const (
	EnvToken      = "CAPTF_GIT_TOKEN"
	EnvUsername   = "CAPTF_GIT_USERNAME"
	EnvSSHKey     = "CAPTF_GIT_SSH_KEY"
	EnvKnownHosts = "CAPTF_GIT_KNOWN_HOSTS"
)

// With these environment variables, a launcher says where a Job's root module has come from. They are no flags, because
// an older runner would refuse the Job.
const (
	// EnvUploaded is set if the root module was uploaded from a git repository, without that repository.
	EnvUploaded = "CAPTF_UPLOADED_FROM_GIT"
	// EnvPinnedFrom has the source as it was before the launcher called [Pin].
	EnvPinnedFrom = "CAPTF_PINNED_FROM"
)

// IsLogin reports whether name is one of the environment variables that hold the git credentials.
func IsLogin(name string) bool {
	return name == EnvToken || name == EnvUsername || name == EnvSSHKey || name == EnvKnownHosts
}

// Source is a directory in one revision of a repository. [Parse] ensures that no field contains a credential, and that
// git cannot mistake a field for an option.
type Source struct {
	Remote string // the repository's address, as it is passed to git
	Host   string // the server's name; it includes a port only if an HTTPS URL has one
	SSH    bool   // true for SSH, false for HTTPS
	Dir    string // the directory in the repository; empty for its top level
	Ref    string // a branch, a tag or a commit; empty for the default branch
}

// Is reports whether text is meant to be a git source. It is also true for a URL without the prefix "git::". [Parse]
// then says what the URL lacks, and no other error message gets to quote a password in it.
func Is(text string) bool { return meant().MatchString(text) }

var meant = lazyregexp.New(`^(` + prefix + `|\w+://|git@|` + hoster + `/)`)

// hoster matches the hosts whose repositories a module block names without a scheme.
const hoster = `(?:github\.com|bitbucket\.org)`

// shortForm matches a source without a scheme, such as github.com/org/repo//dir?ref=main. It captures the repository,
// the directory and the query.
var shortForm = lazyregexp.New(`^(` + hoster + `/[^/?]+/[^/?]+?)(?:\.git)?(?:/+([^?]*))?(\?.*)?$`)

// expand turns a short source that a module block allows, such as git@HOST:PATH or github.com/org/repo, into the long
// form with "git::". It returns any other text unchanged.
func expand(text string) string {
	if strings.HasPrefix(text, "git@") {
		return prefix + text
	}
	match := shortForm().FindStringSubmatch(strings.TrimPrefix(text, prefix))
	if match == nil {
		return text
	}
	return prefix + "https://" + match[1] + ".git//" + match[2] + match[3]
}

const (
	user = `(?:\w[\w.+-]*@)?`
	host = `(?:\w[\w.-]*|\[[0-9a-fA-F:]+\])`
	port = `(?::\d+)?`
	rest = `[^\x00-\x20\x7f#]*$`
)

// httpsForm, sshForm and scpForm match the forms of a remote, and capture its host and its path. scpForm requires a
// user, because HOST:PATH alone cannot be told from git's TRANSPORT::ADDRESS or from a URL of another scheme.
var (
	httpsForm = lazyregexp.New(`^https://(` + host + port + `)(/[^/\x00-\x20\x7f#]` + rest + `)`)
	sshForm   = lazyregexp.New(`^ssh://` + user + `(` + host + `)` + port + `(/[^/\x00-\x20\x7f#]` + rest + `)`)
	scpForm   = lazyregexp.New(`^\w[\w.+-]*@(` + host + `):(/?[\w~.]` + rest + `)`)

	withLogin = lazyregexp.New(`^(https?://[^/]*|\w+://[^/]*:[^/]*)@`)
	// A ref must not be an option, a refspec or an expression for a revision.
	refForm = lazyregexp.New(`^[^-+\x00-\x20\x7f~^:?*\[\\{][^\x00-\x20\x7f~^:?*\[\\{]*$`)
)

// Parse reads a source. Its errors do not quote the remote or a parameter's value, where a credential may be.
func Parse(text string) (s Source, err error) {
	text = expand(text)
	address, query, _ := strings.Cut(strings.TrimPrefix(text, prefix), "?")
	if withLogin().MatchString(address) {
		return s, fmt.Errorf("the URL has a login, which everybody who may read the Job would see: give it in a Secret, as %s and %s", EnvUsername, EnvToken)
	}
	match := httpsForm().FindStringSubmatch(address)
	if s.SSH = match == nil; s.SSH {
		if match = sshForm().FindStringSubmatch(address); match == nil {
			match = scpForm().FindStringSubmatch(address)
		}
	}
	if !strings.HasPrefix(text, prefix) || match == nil {
		return Source{}, errors.New("want git::https://HOST/PATH, git::ssh://USER@HOST/PATH or git::USER@HOST:PATH, as in " + Example)
	}
	path, dir, _ := strings.Cut(match[2], "//")
	s.Remote, s.Host, s.Dir = strings.TrimSuffix(address, match[2])+path, match[1], dir
	if !filepath.IsLocal(cmp.Or(dir, ".")) {
		return Source{}, fmt.Errorf("the directory %s is not inside the repository", dir)
	}
	if s.Ref, err = parseRef(query); err != nil {
		return Source{}, err
	}
	return s, nil
}

func parseRef(query string) (string, error) {
	values, err := url.ParseQuery(query)
	if err != nil {
		return "", errors.New("what follows the ? is not a query: want ?ref=REF")
	}
	for name := range values {
		switch name {
		case "ref":
		case "depth": // accepted but ignored, since the history is never fetched
			if _, err := strconv.ParseUint(values.Get(name), 10, 31); err != nil {
				return "", errors.New("depth is not a number")
			}
		case "sshkey":
			return "", errors.New("everybody who may read the Job would see the parameter sshkey: give the key in a Secret, as " + EnvSSHKey)
		default:
			return "", fmt.Errorf("the parameter %q is unknown: only ref and depth are taken", name)
		}
	}
	if refs := values["ref"]; len(refs) > 1 || len(refs) == 1 && !refForm().MatchString(refs[0]) {
		return "", errors.New("ref is not one branch, tag or commit; a + in a name is written %2B")
	}
	return values.Get("ref"), nil
}

// String is the inverse of [Parse].
func (s Source) String() string {
	text := prefix + s.Remote
	if s.Dir != "" {
		text += "//" + s.Dir
	}
	if s.Ref != "" {
		text += "?ref=" + url.QueryEscape(s.Ref)
	}
	return text
}

// Pinned reports whether a source in git names a commit, which cannot move.
func Pinned(root string) bool {
	s, err := Parse(root)
	return err == nil && (len(s.Ref) == 40 || len(s.Ref) == 64) && strings.Trim(s.Ref, "0123456789abcdef") == ""
}

// Pin returns the git source root with its ref replaced by commit. It returns root unchanged if commit is empty, or if
// root is not a git source.
func Pin(root, commit string) string {
	s, err := Parse(root)
	if err != nil || commit == "" {
		return root
	}
	s.Ref = commit
	return s.String()
}

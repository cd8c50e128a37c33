// Package diagnostic recognises errors of Terraform and OpenTofu by their words, since they have no codes.
package diagnostic

import (
	"regexp"
	"strings"

	"github.com/captf/captf-runner/internal/text/lazyregexp"
)

// This file has the errors that come from the runtime's surroundings, such as an untrusted certificate. Neither a retry nor
// a change of the module cures those.

// proxyRefusal matches the text of a status with which a proxy refuses a tunnel. Go reports only that text, without
// the code, and proxies choose their own: Tinyproxy says "Filtered". Go's own errors start with a small letter.
const proxyRefusal = `(Forbidden|Filtered|Blocked|Denied|[A-Z]\w* ?(\w+ )?(?i:forbidden|filtered|blocked|denied|violation|not allowed|authentication ?required))\b`

var startsWithProxyRefusal = lazyregexp.New(`^` + proxyRefusal)

// IsProxyRefusal reports whether the error of a tunnel says that a rule of the proxy forbids it.
func IsProxyRefusal(text string) bool { return startsWithProxyRefusal().MatchString(text) }

var failures = []struct {
	match  func() *regexp.Regexp
	advice string
}{
	{lazyregexp.New(`x509: certificate signed by unknown authority|SSL certificate problem|server (certificate )?verification failed`),
		"a server's certificate is from a CA that the run does not trust: name that CA's certificate with SSL_CERT_FILE, and for git with GIT_SSL_CAINFO"},
	{lazyregexp.New(`x509: |server gave HTTP response to HTTPS client`),
		"a server has no valid certificate for its address: correct the address or the certificate"},
	{lazyregexp.New(`"https://[^"]*": ` + proxyRefusal + `|CONNECT tunnel failed, response 40[357]`),
		"a proxy has refused a request: allow that server in the proxy, or add it to NO_PROXY"},
	{lazyregexp.New(`(?i)discovery document: 40[13]\b`),
		"a registry has refused the request: give its token with --cli-config, or with --pass-env 'TF_TOKEN_*' (spec.passEnv in a Workspace)"},
	{lazyregexp.New(`Unsupported (Terraform|OpenTofu) Core version|This (configuration does not support|module is not compatible with) (Terraform|OpenTofu)`),
		"this version of the runtime does not meet required_version: use an image or a runtime whose version does"},
}

// SetupAdvice returns what to do if a text shows that a step has failed because of its surroundings, such as a certificate,
// a proxy or the version of the runtime. Otherwise it returns "".
func SetupAdvice(printed string) string {
	unwrapped := strings.Join(strings.Fields(printed), " ")
	for _, f := range failures {
		if f.match().MatchString(unwrapped) {
			return f.advice
		}
	}
	return ""
}

package runtime

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/hashicorp/go-version"
	tfjson "github.com/hashicorp/terraform-json"

	"github.com/captf/captf-runner/internal/text/lazyregexp"
	"github.com/captf/captf-runner/internal/text/semver"
	"github.com/captf/captf-runner/runner/result"
)

// maxVersion is the maximum size in bytes of the output of the version command, which also lists the providers'
// versions.
const maxVersion = 1 << 20

// maxMessage is how many bytes of an unexpected answer go into an error.
const maxMessage = 256

var errNoVersion = errors.New("it prints more than 1 MiB")

// Version returns the version of the runtime. It returns an error if the program does not print
// one, because it is not a runtime then. A program that prints too much is killed.
func (r *Runtime) Version(ctx context.Context) (*version.Version, error) {
	document, err := r.ask(ctx, Args{}.Version())
	if err != nil {
		return nil, err
	}
	var out tfjson.VersionOutput
	if err := json.Unmarshal(document, &out); err != nil {
		return nil, err
	}
	v, err := version.NewVersion(out.Version)
	if err != nil {
		return nil, errors.New(result.Cut(err.Error(), maxMessage)) // the error contains what was printed
	}
	return v, nil
}

// Identify returns the runtime's version, and whether it is OpenTofu and not Terraform, which the name
// of its file does not tell. The first call runs a command. It is not safe for concurrent use.
func (r *Runtime) Identify(ctx context.Context) (tofu bool, release string, err error) {
	if r.banner == nil {
		text, err := r.ask(ctx, []string{"version"}) // with -json, both call themselves terraform
		if err != nil {
			return false, "", err
		}
		r.banner = new(string(text))
	}
	if _, release, tofu = strings.Cut(*r.banner, "OpenTofu v"); !tofu {
		_, release, _ = strings.Cut(*r.banner, "Terraform v")
	}
	release, _, _ = strings.Cut(release, "\n")
	return tofu, release, nil
}

// CompressesLoosely reports whether the runtime was built with Go 1.27 or later, whose gzip hardly compresses base64. Its
// own version does not tell, since anybody can build it, but its log does. If that is silent, the answer is true.
func (r *Runtime) CompressesLoosely(ctx context.Context) bool {
	logging := *r
	logging.Env.Vars = slices.Concat(r.Env.Vars, []string{"TF_LOG=info", "TF_LOG_CORE=info", "TF_LOG_PATH="})
	ctx, cancel := r.Stop.Context(ctx)
	defer cancel()
	_, output, _ := logging.killable(ctx, []string{"version"}, io.Discard)
	built := goVersion().FindStringSubmatch(output.Text())
	return built == nil || semver.Since(built[1], "1.27")
}

var goVersion = lazyregexp.New(`Go runtime version: go(\d+\.\d+)`)

// ask returns what a command prints about the runtime itself.
func (r *Runtime) ask(ctx context.Context, args []string) ([]byte, error) {
	ctx, cancel := r.Stop.Context(ctx)
	defer cancel()
	ctx, giveUp := context.WithCancelCause(ctx)
	defer giveUp(nil)
	document := &bounded{most: maxVersion, full: func() { giveUp(errNoVersion) }}
	exit, output, err := r.killable(ctx, args, document)
	switch {
	case err != nil:
		return nil, err
	case document.over:
		return nil, errNoVersion
	case exit.Code != 0 && ctx.Err() != nil:
		return nil, context.Cause(ctx)
	case exit.Signal != 0:
		return nil, fmt.Errorf("ended by %s", exit.SignalName())
	case exit.Code != 0:
		// A version manager gives the cause before its last line, and a script may print it on standard output.
		words := cmp.Or(output.Tail(), strings.TrimSpace(string(document.kept)))
		return nil, fmt.Errorf("exit %d: %s", exit.Code, result.Abridge(words, 2*maxMessage))
	}
	return document.kept, nil
}

// bounded keeps what is written to it up to a limit. For each write beyond the limit, it calls the function in its
// field full.
type bounded struct {
	kept []byte
	most int // in bytes
	full func()
	over bool
}

func (b *bounded) Write(p []byte) (int, error) {
	if b.over = b.over || len(b.kept)+len(p) > b.most; b.over {
		b.full()
	} else {
		b.kept = append(b.kept, p...)
	}
	return len(p), nil
}

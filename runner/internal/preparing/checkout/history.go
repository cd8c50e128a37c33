package checkout

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/options/gitsource"
	"github.com/captf/captf-runner/runner/internal/preparing/input"
)

// FetchHistory adds what a clone has to the one commit that [Checkout.Run] has fetched: the history, the tags and the
// branches. It leaves out the files of other commits, which git fetches if a program asks for one.
func (c *Checkout) FetchHistory(ctx context.Context) error {
	return c.asStep(ctx, func(ctx context.Context) error {
		args := []string{"fetch", "--quiet", "--no-auto-gc", "--no-recurse-submodules", "--tags", "--filter=blob:none"}
		refs := []string{"--", "origin", "+refs/heads/*:refs/remotes/origin/*"}
		if _, err := os.Stat(filepath.Join(c.Dir.Tree(), ".git", "shallow")); err == nil {
			// The commit may be on no branch, as that of a pull request.
			args, refs = append(args, "--unshallow"), append(refs, cmp.Or(c.Source.Ref, "HEAD"))
		}
		if _, err := c.run(ctx, slices.Concat(args, refs)...); err != nil {
			return err
		}
		branch, err := c.branch(ctx)
		if err == nil && branch != "" {
			_, err = c.run(ctx, "checkout", "--quiet", "-B", branch)
		}
		return err
	})
}

// branch returns the branch that a clone of the source would be on, or "" for a tag or a commit.
func (c *Checkout) branch(ctx context.Context) (string, error) {
	ref := c.Source.Ref
	// A retry or a drift check must get the answer of the run that it repeats, even if the branch has moved on.
	if first, err := gitsource.Parse(input.Getenv(c.Environ, gitsource.EnvPinnedFrom)); err == nil && first.Remote == c.Source.Remote {
		ref = first.Ref
	}
	ref = strings.TrimPrefix(ref, "refs/heads/")
	if ref == "" || ref == "HEAD" {
		listed, err := c.run(ctx, "ls-remote", "--symref", "--", "origin", "HEAD")
		if name, isBranch := strings.CutPrefix(listed, "ref: refs/heads/"); isBranch {
			return strings.Fields(name)[0], err
		}
		return "", err
	}
	remote := "refs/remotes/origin/" + ref
	listed, err := c.run(ctx, "for-each-ref", "--format=%(refname)", "--", remote)
	if listed != remote {
		return "", err
	}
	return ref, err
}

package helm

import (
	"strings"
	"testing"

	"github.com/captf/captf-runner/internal/stored/approval"
	"github.com/captf/captf-runner/internal/text/advice"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
)

const began = 1_800_000_000

// ownUpgrade returns an upgrade whose revision 5 may be unlocked. Revision 4 has failed.
func ownUpgrade() (Upgrade, approval.Steps) {
	u := Upgrade{
		Address: "helm_release.a",
		Release: provider.HelmRelease{
			Name: "a", Namespace: "n", Revision: 5, Status: "pending-upgrade", Chart: "shop", Version: "2.0.0", FirstDeployed: 1, LastDeployed: began + 1,
		},
		oldChart: "./chart", chart: "./chart", version: "2.0.0",
		history: &history{newest: 5, deployed: 3, chart: "shop"},
	}
	return u, approval.Steps{Update: approval.Begun, UpdateBegan: began, Revision: 4}
}

func TestOnlyTheApplysOwnRevisionIsUnlocked(t *testing.T) {
	const foreign, otherChart = "has begun", "planned chart"
	type steps = approval.Steps
	for name, c := range map[string]struct {
		change func(*Upgrade, *steps)
		want   string
	}{
		"killed":                   {func(*Upgrade, *steps) {}, ""},
		"stopped":                  {func(_ *Upgrade, s *steps) { s.Update = approval.Stopped }, ""},
		"refused by Helm":          {func(_ *Upgrade, s *steps) { s.Update = approval.Failed }, foreign},
		"ended":                    {func(_ *Upgrade, s *steps) { s.Update = approval.Ended }, foreign},
		"not seen to begin":        {func(_ *Upgrade, s *steps) { *s = steps{} }, foreign},
		"begun by an older runner": {func(_ *Upgrade, s *steps) { *s = steps{Update: approval.Begun} }, foreign},
		"pending before":           {func(_ *Upgrade, s *steps) { s.Revision = 5 }, foreign},
		"not the next":             {func(_ *Upgrade, s *steps) { s.Revision = 3 }, foreign},
		"after a minute":           {func(u *Upgrade, _ *steps) { u.Release.LastDeployed = began + 60 }, ""},
		"later":                    {func(u *Upgrade, _ *steps) { u.Release.LastDeployed = began + 61 }, foreign},
		"event read late":          {func(u *Upgrade, _ *steps) { u.Release.LastDeployed = began - 1 }, ""},
		"earlier":                  {func(u *Upgrade, _ *steps) { u.Release.LastDeployed = began - 10 }, foreign},
		"rollback":                 {func(u *Upgrade, _ *steps) { u.Release.Status = "pending-rollback" }, foreign},
		"out of reach":             {func(u *Upgrade, _ *steps) { u.history = nil }, "cannot reach"},
		"not the newest":           {func(u *Upgrade, _ *steps) { u.history.newest = 6 }, "newer revision"},
		"other version":            {func(u *Upgrade, _ *steps) { u.Release.Version = "1.0.0" }, otherChart},
		"unknown version":          {func(u *Upgrade, _ *steps) { u.version = "" }, otherChart},
		"version with a v":         {func(u *Upgrade, _ *steps) { u.version = "v2.0.0" }, ""},
		"other chart":              {func(u *Upgrade, _ *steps) { u.Release.Chart = "other" }, otherChart},
		"old chart":                {func(u *Upgrade, _ *steps) { u.chart = "repo/other" }, otherChart},
		"chart from a registry":    {func(u *Upgrade, _ *steps) { u.chart = "oci://registry.test/shop" }, ""},
		"chart from an archive":    {func(u *Upgrade, _ *steps) { u.chart = "https://charts.test/shop-2.0.0.tgz" }, ""},
		"pre-upgrade hook":         {func(u *Upgrade, _ *steps) { u.history.hooks = []string{"pre-install", "pre-upgrade"} }, "hook"},
		"post-upgrade hook":        {func(u *Upgrade, _ *steps) { u.history.hooks = []string{"post-upgrade"} }, "hook"},
		"other hooks":              {func(u *Upgrade, _ *steps) { u.history.hooks = []string{"pre-install", "test"} }, ""},
	} {
		u, s := ownUpgrade()
		c.change(&u, &s)
		got := u.WhyKeepLock(s)
		if !strings.Contains(got, c.want) || (c.want == "" && got != "") {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestUnapprovedUpdateOwnsOnlyTheFirstRevisionSinceItBegan(t *testing.T) {
	for previousBegan, isOwn := range map[int64]bool{began - 1: true, began: false, began + 1: false, 0: false} {
		u, _ := ownUpgrade()
		u.history.previousBegan = previousBegan
		if why := u.WhyKeepLockUnapproved(approval.Update{Stage: approval.Begun, Began: began}); (why == "") != isOwn {
			t.Errorf("the previous revision began at %d: got %q", previousBegan, why)
		}
	}
}

func TestEachRollbackHasANumber(t *testing.T) {
	const forward, back, list = "`helm rollback --wait a 5 -n n`", "`helm rollback --wait a 3 -n n`", "`helm history a -n n`"
	for name, c := range map[string]struct {
		change func(*Upgrade)
		want   []string
	}{
		"readable":       {func(*Upgrade) {}, []string{forward, back}},
		"out of reach":   {func(u *Upgrade) { u.history = nil }, []string{forward, list}},
		"never deployed": {func(u *Upgrade) { u.history.deployed = 0 }, []string{forward, list}},
		"locked since":   {func(u *Upgrade) { u.Release.Status = "deployed" }, []string{list}},
	} {
		u, _ := ownUpgrade()
		c.change(&u)
		got := advice.HelmLock(u.Cause())
		for _, command := range c.want {
			if !strings.Contains(got, command) || strings.Count(got, "`helm ") != len(c.want) {
				t.Errorf("%s: got %q, want only %v", name, got, c.want)
			}
		}
	}
}

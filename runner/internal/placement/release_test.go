package placement

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"
)

// releases returns Helm releases that were first deployed at the time 1, and are found with these times. 0 is missing.
func releases(metadata string, found ...int) (all []Object) {
	at := func(time int) json.RawMessage { return fmt.Appendf(nil, `{"metadata": `+metadata+`}`, time) }
	for i, time := range found {
		o := Object{Address: fmt.Sprintf("helm_release.a[%d]", i), Configuration: "helm", Stored: at(1)}
		if time != 0 {
			o.Found = at(time)
		}
		all = append(all, o)
	}
	return all
}

func TestReleaseOfAnotherTimeIsInAnotherCluster(t *testing.T) {
	const v3, v2, without = `{"first_deployed": %d}`, `[{"first_deployed": %d}]`, `[{"revision": %d}]`
	for name, row := range map[string]struct {
		facts Facts
		stops bool
	}{
		"the same release":          {Facts{Objects: releases(v3, 1)}, false},
		"a namesake":                {Facts{Objects: releases(v3, 2)}, true},
		"one under version 2":       {Facts{Objects: releases(v2, 2)}, true},
		"one beside a missing one":  {Facts{Objects: releases(v3, 2, 0)}, true},
		"one of two is reinstalled": {Facts{Objects: releases(v3, 2, 1)}, false},
		"it is uninstalled":         {Facts{Objects: releases(v3, 0)}, false},
		"a provider without times":  {Facts{Objects: releases(without, 2)}, false},
		"an object has its UID":     {Facts{Objects: slices.Concat(releases(v3, 2), configMaps("a", there))}, false},
		"no object has its UID":     {Facts{Objects: slices.Concat(releases(v3, 2), configMaps("a", namesake))}, true},
		"the server is the same":    {Facts{Objects: releases(v3, 2), Recorded: servers("a"), Seen: servers("a")}, false},
		"the root has the cluster":  {Facts{Objects: dependingOn("aws_eks_cluster.a", 1, releases(v3, 2))}, false},
	} {
		if s := JudgeReleases(row.facts, nil); (s.Why != "") != row.stops {
			t.Errorf("%s: %+v", name, s)
		}
	}
}

func TestInterruptedInstallExcusesOnlyItsOwnRelease(t *testing.T) {
	const metadata = `{"first_deployed": %d}`
	installing := []string{"helm_release.a[0]"}
	if s := JudgeReleases(Facts{Objects: releases(metadata, 2)}, installing); s.Why != "" {
		t.Errorf("the release itself: %+v", s)
	}
	if s := JudgeReleases(Facts{Objects: releases(metadata, 2, 2)}, installing); !slices.Equal(s.Objects, []string{"helm_release.a[1]"}) {
		t.Errorf("beside another: %+v", s)
	}
}

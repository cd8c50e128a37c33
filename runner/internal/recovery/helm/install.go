package helm

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"sigs.k8s.io/yaml"

	"github.com/captf/captf-runner/runner/internal/recovery/object"
	"github.com/captf/captf-runner/runner/internal/recovery/provider"
)

// Install is an interrupted create of a helm_release, together with the existing release that has the planned name.
type Install struct {
	planned object.Change
	found   object.Attributes
	chart   string    // the name of the planned chart, or where it is
	stored  *revision // nil if the runner could not read the release's Secret
}

// ReadInstall returns the Install for a planned create and the release that was found. It reads the chart's name from
// disk and the release's Secret from the cluster, because neither a plan nor an import shows them. root is the folder
// in which the runtime runs.
func ReadInstall(ctx context.Context, cluster Cluster, root string, planned object.Change, found object.Attributes) Install {
	in := Install{planned: planned, found: found, chart: chartName(root, planned.After["chart"])}
	if cluster == nil {
		return in
	}
	seen := provider.HelmReleaseOf(found)
	_, stored, err := readRevision(ctx, cluster(seen.Namespace), seen.Name, seen.Revision)
	if err == nil && stored.HelmRelease == seen { // the provider may use another cluster
		in.stored = &stored
	}
	return in
}

// chartName returns the name from the Chart.yaml of a local chart, whose folder may have any name. If the argument
// chart is not a folder with a readable Chart.yaml, it is returned unchanged.
func chartName(root, chart string) string {
	file := filepath.Join(chart, "Chart.yaml")
	if !filepath.IsAbs(file) {
		file = filepath.Join(root, file)
	}
	var metadata struct{ Name string }
	if text, err := os.ReadFile(file); err != nil || yaml.Unmarshal(text, &metadata) != nil {
		return chart
	}
	return metadata.Name
}

// WhyNotRepeat says why the release must not be uninstalled and installed again, or returns "" if that is safe. The
// release has to be the planned, unfinished install. Unless its namespace is new, the uninstall must also be unable to
// delete anything that existed before, and must run no hook twice. It is a pure function.
func (in Install) WhyNotRepeat(inNewNamespace bool) string {
	release := provider.HelmReleaseOf(in.found)
	switch {
	case release.Revision != 1 || !provider.CutOff(provider.HelmType, in.found):
		return "its first install has ended, and nothing proves that the killed run made it"
	case !in.hasPlannedChart(release):
		return "nothing shows that it has the planned chart and version"
	case !hasValues(in.found, in.planned):
		return "nothing shows that it has the planned values"
	case inNewNamespace:
		return ""
	case in.planned.After["take_ownership"] == "true":
		return "with take_ownership, an uninstall may delete objects that were there before"
	case in.stored == nil:
		return "the runner cannot read its hooks from its Secret with the account that stores the state"
	case slices.ContainsFunc(in.stored.hooks, runsInReinstall):
		return "it has an install or delete hook, which may not bear another run"
	case in.stored.holdsData: // even without take_ownership, Helm takes over an object that has the release's marks
		return "it has a volume, a namespace or a CRD that may have been there before, and an uninstall would delete its data"
	}
	return ""
}

// IsInstalled reports whether a release is the planned install, has succeeded, and was never upgraded.
func IsInstalled(root string, planned object.Change, found object.Attributes) bool {
	in, r := Install{planned: planned, chart: chartName(root, planned.After["chart"])}, provider.HelmReleaseOf(found)
	return r.Status == "deployed" && r.Revision == 1 && in.hasPlannedChart(r) && hasValues(found, planned)
}

func (in Install) hasPlannedChart(r provider.HelmRelease) bool {
	return namesChart(in.chart, r) && hasVersion(r, in.planned.After["version"])
}

func runsInReinstall(event string) bool {
	return strings.HasSuffix(event, "-install") || strings.HasSuffix(event, "-delete")
}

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

// Install is a create that was cut off, with the release that has its name.
type Install struct {
	planned object.Change
	found   object.Attributes
	chart   string    // the name of the planned chart, or where it is
	stored  *revision // nil if the runner could not read the release's Secret
}

// ReadInstall adds what neither a plan nor an import shows. root is the folder in which the runtime runs.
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

// chartName returns the name of the chart in a folder, which may have any name. It returns any other chart as it is.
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

// WhyNotRepeat returns "" if the release is the planned install, and may be uninstalled and installed again. In a
// namespace that is not new, that must not reach what was there before. It is a pure function.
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

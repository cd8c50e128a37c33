//go:build matrix

package resume

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/runtime/schema"
)

// kind is a type of resource that has a map of values.
type kind struct {
	name     string
	resource schema.GroupVersionResource
	values   []string // the path of the map in an object
	body     string
}

var (
	configMap = &kind{"kubernetes_config_map_v1", schema.GroupVersionResource{Version: "v1", Resource: "configmaps"}, []string{"data"}, `
  metadata {
    PLACE
  }
  data = VALUES`}
	// The create and the delete of a claim wait.
	claim = &kind{"kubernetes_persistent_volume_claim_v1", schema.GroupVersionResource{Version: "v1", Resource: "persistentvolumeclaims"}, []string{"metadata", "labels"}, `
  metadata {
    PLACE
    labels = VALUES
  }
  spec {
    access_modes = ["ReadWriteOnce"]
    resources { requests = { storage = "1Gi" } }
  }`}
	// The create and the update of a Deployment wait.
	deployment = &kind{"kubernetes_deployment_v1", schema.GroupVersionResource{Group: "apps", Version: "v1", Resource: "deployments"}, []string{"spec", "template", "metadata", "annotations"}, `
  metadata {
    PLACE
  }
  spec {
    selector { match_labels = { app = "shop" } }
    template {
      metadata {
        labels      = { app = "shop" }
        annotations = VALUES
      }
      spec {
        container {
          name  = "shop"
          image = "shop"
        }
      }
    }
  }`}
	kinds = []*kind{configMap, claim, deployment}
)

// change is what becomes of a resource from release one to release two.
type change string

const (
	kept     change = "kept"
	created  change = "created"
	updated  change = "updated"
	replaced change = "replaced" // under the same name
	renamed  change = "renamed"
	swapped  change = "swapped" // renamed, with create_before_destroy
	deleted  change = "deleted"
)

// origin says where a resource gets the values of release two from.
type origin int

const (
	constant origin = iota
	unknownValue
	deferredRead // of the ConfigMap that the ConfigMap "team" names
)

type resource struct {
	kind   *kind
	label  string
	change change
	origin origin
	after  *resource // nil if it waits for none
}

func pick[T any](r *rand.Rand, all ...T) T { return all[r.IntN(len(all))] }

func randomRoot(r *rand.Rand) (root []*resource) {
	for i := range 2 + r.IntN(3) {
		x := &resource{kind: pick(r, kinds...), change: pick(r, created, created, created, updated, updated, updated, replaced, renamed, swapped, deleted)}
		if i > 1 && r.IntN(6) == 0 {
			x.change = kept
		}
		x.label = fmt.Sprint(x.change, i)
		// create_before_destroy spreads to what a resource depends on, and two objects cannot have one name.
		mayDepend := !slices.Contains([]change{kept, swapped, deleted}, x.change)
		if mayDepend && i > 0 && root[i-1].change != deleted && r.IntN(5) > 0 {
			x.after = root[i-1]
			x.origin = pick(r, constant, unknownValue, deferredRead)
		}
		root = append(root, x)
	}
	return root
}

func (x *resource) address() string { return x.kind.name + "." + x.label }

// name returns that of the resource's object in a release, or "" if it has none.
func (x *resource) name(release string) string {
	switch {
	case x.change == created && release == "one", x.change == deleted && release == "two":
		return ""
	case x.change == renamed || x.change == swapped:
		return x.label + "-" + release
	}
	return x.label
}

func (x *resource) values(release string) map[string]string {
	if x.change == kept {
		release = "one"
	}
	return map[string]string{"release": release, "owner": "ann"}
}

// deletesOld reports whether the plan deletes the object of release one.
func (x *resource) deletesOld() bool {
	return slices.Contains([]change{replaced, renamed, swapped, deleted}, x.change)
}

const (
	teamSource = `
data "kubernetes_config_map_v1" "team" {
  metadata {
    namespace = local.namespace
    name      = "team"
  }
}
`
	unknownSource = `
resource "terraform_data" %q {
  input      = %s
  depends_on = [%s]
}`
	deferredSource = `
data "kubernetes_config_map_v1" %q {
  metadata {
    namespace = local.namespace
    name      = data.kubernetes_config_map_v1.team.data.owner
  }
  depends_on = [%s]
}`
)

func (x *resource) text(release string) string {
	if x.name(release) == "" {
		return ""
	}
	var beside, meta string
	values := fmt.Sprintf(`{ release = %q, owner = "ann" }`, x.values(release)["release"])
	if x.after != nil && release == "two" {
		meta = "depends_on = [" + x.after.address() + "]\n"
		switch x.origin {
		case unknownValue:
			beside = fmt.Sprintf(unknownSource, x.label, values, x.after.address())
			values = "terraform_data." + x.label + ".output"
		case deferredRead:
			beside = fmt.Sprintf(deferredSource, x.label, x.after.address())
			values = "data.kubernetes_config_map_v1." + x.label + ".data"
		}
	}
	switch x.change {
	case swapped:
		meta += "lifecycle { create_before_destroy = true }\n"
	case replaced:
		beside += fmt.Sprintf("\nresource \"terraform_data\" \"%s_trigger\" { input = %q }", x.label, release)
		meta += "lifecycle { replace_triggered_by = [terraform_data." + x.label + "_trigger] }\n"
	}
	place := fmt.Sprintf("namespace = local.namespace\n    name = %q", x.name(release))
	body := strings.NewReplacer("PLACE", place, "VALUES", values).Replace(x.kind.body)
	return fmt.Sprintf("%s\nresource %q %q {%s\n%s}\n", beside, x.kind.name, x.label, body, meta)
}

func rootText(root []*resource, release string) string {
	text := teamSource
	for _, x := range root {
		text += x.text(release)
	}
	return text
}

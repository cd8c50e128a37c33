// Package graph reads what depends on what from the output of `graph -type=plan`. Only the runtime
// knows that: the JSON form of a configuration leaves out locals.
package graph

import (
	"bufio"
	"errors"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/captf/captf-runner/internal/state/address"
	"github.com/captf/captf-runner/internal/text/lazyregexp"
)

// Graph has the dependencies in a root. In the zero value nothing depends on anything.
type Graph struct {
	edges     map[string][]string
	resources map[string]bool
	providers map[string]bool
	known     map[string]ancestors // caches the result for each resource, since all its instances ask for it
}

type ancestors struct{ all, ofProviders []string }

const node = `("\[root\] (?:[^"\\]|\\.)*")`

// statement matches an edge, or the shape of a node.
var statement = lazyregexp.New(`^\s*` + node + `(?: -> ` + node + `| \[.*shape = "(\w+)")`)

var errFormat = errors.New("the runtime prints its graph in a form that the runner does not know")

// Read parses the DOT text that both runtimes print. With an error it returns the zero value, because a part of
// a graph would say that a resource lacks dependencies which it has.
func Read(dot io.Reader) (Graph, error) {
	g := Graph{edges: map[string][]string{}, resources: map[string]bool{}, providers: map[string]bool{}, known: map[string]ancestors{}}
	lines := bufio.NewScanner(dot)
	for lines.Scan() {
		switch m := statement().FindStringSubmatch(lines.Text()); {
		case m == nil && strings.Contains(lines.Text(), " -> "):
			return Graph{}, errFormat
		case m == nil:
		case m[2] != "":
			g.edges[name(m[1])] = append(g.edges[name(m[1])], name(m[2]))
		case m[3] == "box" && strings.HasSuffix(m[1], ` (expand)"`):
			g.resources[name(m[1])] = true
		case m[3] == "diamond":
			g.providers[name(m[1])] = true
		}
	}
	if err := lines.Err(); err != nil {
		return Graph{}, err
	}
	if len(g.edges) == 0 || g.lacksShapes() {
		return Graph{}, errFormat
	}
	return g, nil
}

// lacksShapes reports whether a provider is in use, although no node has the shape of a provider or a resource.
func (g Graph) lacksShapes() bool {
	for node := range g.edges {
		if strings.Contains(node, "provider[") {
			return len(g.providers)+len(g.resources) == 0
		}
	}
	return false
}

func name(quoted string) string {
	text, _ := strconv.Unquote(quoted)
	return strings.TrimSuffix(strings.TrimPrefix(text, "[root] "), " (expand)")
}

// Dependencies returns the resources that the resource at this address depends on, directly or through others. They are
// in the form in which a state records them: sorted, and without instance keys.
func (g Graph) Dependencies(of string) []string { return g.ancestors(of).all }

// ProviderDependencies returns the resources that configure the provider of the resource at this address, or the
// provider of one of its dependencies. For a kubernetes_secret, that may be the EKS cluster whose endpoint is in the
// provider block.
func (g Graph) ProviderDependencies(of string) []string { return g.ancestors(of).ofProviders }

func (g Graph) ancestors(of string) ancestors {
	resource := address.WithoutKeys(of)
	found, known := g.known[resource]
	if !known && g.known != nil {
		found = ancestors{g.above(g.resources, resource), g.above(g.resources, g.above(g.providers, resource)...)}
		g.known[resource] = found
	}
	return found
}

// above returns the nodes of one kind that can be reached from the given ones.
func (g Graph) above(kind map[string]bool, start ...string) []string {
	return g.walk(kind, start, func(string) bool { return true })
}

// DependenciesThrough returns the [Graph.Dependencies] of a resource that it reaches directly, or only through
// resources that the function passable accepts.
func (g Graph) DependenciesThrough(of string, passable func(resource string) bool) []string {
	return g.walk(g.resources, []string{address.WithoutKeys(of)}, passable)
}

// Carries reports whether a reference in a resource names a local, a variable or a module's output that is computed from
// the resource source, with no other resource between them.
func (g Graph) Carries(resource, reference, source string) bool {
	resource, reference = address.WithoutKeys(resource), address.WithoutKeys(reference)
	if steps := strings.Split(reference, "."); len(steps) == 3 && steps[0] == "module" {
		reference = "module." + steps[1] + ".output." + steps[2]
	}
	node := strings.TrimSuffix(resource, address.InModule(resource)) + reference
	return !g.resources[node] && slices.Contains(g.walk(g.resources, []string{node}, func(string) bool { return false }), address.WithoutKeys(source))
}

func (g Graph) walk(kind map[string]bool, queue []string, passable func(resource string) bool) []string {
	reached := map[string]bool{}
	for i := 0; i < len(queue); i++ {
		for _, next := range g.edges[queue[i]] {
			if !reached[next] && (!g.resources[next] || passable(next)) {
				queue = append(queue, next)
			}
			reached[next] = true
		}
	}
	maps.DeleteFunc(reached, func(node string, _ bool) bool { return !kind[node] })
	return slices.Sorted(maps.Keys(reached))
}

// Lacks reports whether the graph was read, and does not have the resource at this address.
func (g Graph) Lacks(at string) bool {
	return g.IsRead() && !g.resources[address.WithoutKeys(at)]
}

// IsRead reports whether the runtime has shown the graph.
func (g Graph) IsRead() bool { return len(g.edges) > 0 }

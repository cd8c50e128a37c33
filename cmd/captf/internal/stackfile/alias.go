package stackfile

import "go.yaml.in/yaml/v3"

// maxAliased is how many bytes the aliases of a file may stand for together. Aliases of aliases multiply, so a few lines
// could otherwise use up the memory of whoever plans a pull request.
const maxAliased = 4 << 20

// resolveAliases replaces each alias in a document with the node that it names.
func (p parser) resolveAliases(document *yaml.Node) error {
	sizes := map[*yaml.Node]int{} // the expanded size of each anchor that has been read to its end
	aliased := 0
	var resolve func(n *yaml.Node) (size int, _ error)
	resolve = func(n *yaml.Node) (size int, _ error) {
		size = len(n.Value) + 1
		for i, child := range n.Content {
			if child.Kind != yaml.AliasNode {
				inner, err := resolve(child)
				if err != nil {
					return 0, err
				}
				size += inner
				continue
			}
			inner, hasEnded := sizes[child.Alias]
			if !hasEnded {
				return 0, p.errorAt(child.Line, "*%s is inside its own anchor", child.Value)
			}
			size += inner
			aliased += inner
			if aliased > maxAliased {
				return 0, p.errorAt(child.Line, "the aliases expand to more than %d MiB", maxAliased>>20)
			}
			n.Content[i] = child.Alias
		}
		if n.Anchor != "" {
			sizes[n] = size
		}
		return size, nil
	}
	_, err := resolve(document)
	return err
}

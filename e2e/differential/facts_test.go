//go:build matrix

package differential

import (
	"cmp"
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// facts are observations by name, such as "output.url.value" or "out/hosts". They are flat so that a
// difference can be named, and allowed, one value at a time.
type facts map[string]string

// addJSON adds every scalar of a document, named by its path below name.
func (f facts) addJSON(name string, document json.RawMessage) error {
	members := map[string]json.RawMessage{}
	switch document[0] {
	case '{':
		if err := json.Unmarshal(document, &members); err != nil {
			return err
		}
	case '[':
		var elements []json.RawMessage
		if err := json.Unmarshal(document, &elements); err != nil {
			return err
		}
		for i, element := range elements {
			members[strconv.Itoa(i)] = element
		}
	case '"':
		var text string
		err := json.Unmarshal(document, &text)
		f[name] = text
		return err
	case 'n': // null
	default:
		f[name] = string(document)
	}
	for key, member := range members {
		if err := f.addJSON(name+"."+key, member); err != nil {
			return err
		}
	}
	return nil
}

// differing returns the sorted names of the facts that are not the same in both.
func differing(a, b facts) []string {
	all := maps.Clone(a)
	maps.Copy(all, b)
	return slices.DeleteFunc(slices.Sorted(maps.Keys(all)), func(name string) bool {
		x, inA := a[name]
		y, inB := b[name]
		return inA && inB && x == y
	})
}

var (
	// generated matches the attributes that differ between any two runs.
	generated = attributes(map[string]string{
		`terraform_data`:  `id`,
		`random_id`:       `id|hex|dec|b64_\w+`,
		`random_password`: `result|bcrypt_hash`,
		`random_uuid`:     `id`,
		`tls_\w+`:         `id|\w+_pem\w*|\w+_openssh|\w+_fingerprint_\w+`,
		`kubernetes_\w+`:  `metadata.0.uid`,
	})
	// ignored matches clocks, counters, and digests of content that is itself compared.
	ignored = attributes(map[string]string{
		`local_\w+`:      `id|content_(md5|\w*sha\d+)`,
		`tls_\w+`:        `validity_\w+_time`,
		`time_sleep`:     `id`,
		`kubernetes_\w+`: `metadata.0.resource_version`,
	})
)

// attributes compiles patterns of attributes, by pattern of resource type, into one of fact names.
func attributes(byType map[string]string) *regexp.Regexp {
	var patterns []string
	for resource, attribute := range byType {
		patterns = append(patterns, `\.`+resource+`\.\w+\[.*\]\.(`+attribute+`)$`)
	}
	return regexp.MustCompile(strings.Join(patterns, "|"))
}

// aliases has a stand-in for each value that is particular to one site.
type aliases map[string]string

// normalise replaces each generated value, wherever it occurs, with where and when it was first seen.
// So a password that only one side makes anew, or writes to another file, is still a difference.
func (a aliases) normalise(stage string, f facts) facts {
	for _, name := range slices.Sorted(maps.Keys(f)) {
		if value := f[name]; value != "" && generated.MatchString(name) && a[value] == "" {
			a[value] = "<" + name + " of " + stage + ">"
		}
	}
	var pairs []string
	longestFirst := func(x, y string) int { return cmp.Compare(len(y), len(x)) }
	for _, value := range slices.SortedFunc(maps.Keys(a), longestFirst) {
		pairs = append(pairs, value, a[value])
	}
	replacer := strings.NewReplacer(pairs...)
	normal := facts{}
	for name, value := range f {
		if !ignored.MatchString(name) {
			normal[name] = replacer.Replace(value)
		}
	}
	return normal
}

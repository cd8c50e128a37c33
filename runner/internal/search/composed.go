package search

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/captf/captf-runner/runner/internal/object"
)

// composed builds the import ID from the planned arguments, for types whose import ID is known to
// consist of those. It runs no command.
type composed struct{}

// importIDs has the types that do not import by their own ID. Each function returns a separator and
// the parts of the ID.
var importIDs = map[string]func(a object.Attributes) (string, []string){
	"aws_iam_instance_profile": func(a object.Attributes) (string, []string) { return "", []string{a["name"]} },
	"aws_iam_role_policy_attachment": func(a object.Attributes) (string, []string) {
		return "/", []string{a["role"], a["policy_arn"]}
	},
	"aws_key_pair": func(a object.Attributes) (string, []string) { return "", []string{a["key_name"]} },
	"aws_route": func(a object.Attributes) (string, []string) {
		return "_", []string{a["route_table_id"], cmp.Or(a["destination_cidr_block"], a["destination_ipv6_cidr_block"], a["destination_prefix_list_id"])}
	},
	"aws_route_table_association": func(a object.Attributes) (string, []string) {
		return "/", []string{cmp.Or(a["subnet_id"], a["gateway_id"]), a["route_table_id"]}
	},
	"aws_security_group_rule": func(a object.Attributes) (string, []string) {
		var sources []string
		for _, path := range slices.Sorted(maps.Keys(a)) {
			switch name, _, _ := strings.Cut(path, "."); name {
			case "cidr_blocks", "ipv6_cidr_blocks", "prefix_list_ids", "source_security_group_id":
				sources = append(sources, a[path])
			case "self":
				if a[path] == "true" {
					sources = append(sources, "self")
				}
			}
		}
		return "_", []string{a["security_group_id"], a["type"], a["protocol"], a["from_port"], a["to_port"], strings.Join(sources, "_")}
	},
}

func (composed) find(_ context.Context, _ *Search, creates []Create) (map[string]Answer, error) {
	answers := map[string]Answer{}
	for _, c := range creates {
		if compose, known := importIDs[c.Type]; known {
			if separator, parts := compose(c.After); !slices.Contains(parts, "") {
				answers[c.Address] = Answer{Candidates: []Candidate{{ImportID: c.inRegion(strings.Join(parts, separator))}}, Complete: true}
			}
		} else if id := c.inRegion(c.ID); c.ID != "" && id != c.ID {
			answers[c.Address] = Answer{Candidates: []Candidate{{ImportID: id}}}
		}
	}
	return answers, nil
}

// inRegion adds to an import ID the region that the resource sets. Without it, the aws provider looks
// in its own.
func (c Create) inRegion(id string) string {
	if region := c.After["region"]; strings.HasPrefix(c.Type, "aws_") && c.Configured["region"] && region != "" {
		return id + "@" + region
	}
	return id
}

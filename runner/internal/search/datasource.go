package search

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"os"
	"path"
	"strconv"
	"strings"

	"github.com/captf/captf-runner/internal/address"
	"github.com/captf/captf-runner/internal/lazyregexp"
	"github.com/captf/captf-runner/runner/internal/object"
	"github.com/captf/captf-runner/runner/internal/step"
	"github.com/captf/captf-runner/runner/runtime"
)

// dataSource reads the data source that has the name of the resource, with the arguments that the two
// share. All lookups go into one plan.
type dataSource struct{}

// listing is a data source that returns the IDs of all matches. The type's own then reads each.
type listing struct {
	source string
	key    string // the argument of the type's own data source that takes an ID
	filter string // or else the name of its filter that does
	tags   string // the listing's argument for tags, unless that is "tags"
	fixed  body
	// builtIn matches the attribute that is true for an object that the cloud makes by itself.
	builtIn string
}

// listings has the types whose objects need no unique name, so that several may match. For these, a
// query tells less: neither when an instance was launched, nor which route table came with its VPC.
var listings = map[string]listing{
	"aws_instance": {
		source: "aws_instances", key: "instance_id", tags: "instance_tags",
		fixed: body{"instance_state_names": encode([]string{"pending", "running", "stopping", "stopped"})},
	},
	"aws_ebs_volume":  {source: "aws_ebs_volumes", filter: "volume-id"},
	"aws_route_table": {source: "aws_route_tables", key: "route_table_id", builtIn: "associations.*.main"},
	"aws_vpc":         {source: "aws_vpcs", key: "id", builtIn: "default"},
}

func (dataSource) find(ctx context.Context, s *Search, creates []Create) (map[string]Answer, error) {
	modules, asked := map[string]map[string]map[string]body{}, map[string]Create{}
	for i, c := range creates {
		schema, err := s.schemaOf(ctx, c)
		if err != nil {
			return nil, err
		}
		blocks := lookup(schema, c, blockName(i))
		if blocks == nil || c.ID != "" { // a data source gives only the ID, by which the import has failed
			continue
		}
		if asked[blockName(i)] = c; modules[c.Provider.Module] == nil {
			modules[c.Provider.Module] = map[string]map[string]body{}
		}
		for kind, b := range blocks {
			put(modules[c.Provider.Module], kind, blockName(i), b)
		}
		s.await(ctx, c)
	}
	if len(asked) == 0 {
		return nil, nil
	}
	files := map[string][]byte{}
	for module, blocks := range modules {
		files[module] = encode(body{"data": encode(blocks)})
	}
	read, ambiguous, err := s.planLookups(ctx, files)
	answers := map[string]Answer{}
	for name, c := range asked {
		if ambiguous[name] {
			answers[c.Address] = Answer{More: true}
		} else if answer, answered := answerOf(c, read[c.Type+"."+name], read[listings[c.Type].source+"."+name]); answered {
			answers[c.Address] = answer
		}
	}
	return answers, err
}

// lookup returns the data blocks that look for the object of a create, by type, or nil if there are none.
func lookup(schema schema, c Create, name string) map[string]body {
	l, listed := listings[c.Type]
	source, exists := schema.sources[cmp.Or(l.source, c.Type)]
	args, usable := source.arguments(c, cmp.Or(l.tags, "tags"))
	if !exists || !usable || !listed && !args.narrows() {
		return nil
	}
	// The values go through for_each. Constants would be validated before the plan, and one that a
	// provider refuses would stop all other lookups too.
	provider := encode(c.Provider.Reference())
	first := body{"provider": provider, "for_each": encode(map[string]body{"0": args})}
	for argument := range args {
		first[argument] = encode("${each.value." + argument + "}")
	}
	if !listed {
		return map[string]body{c.Type: first}
	}
	maps.Copy(first, l.fixed)
	each := body{"provider": provider, "for_each": encode("${toset(data." + l.source + "." + name + `["0"].ids)}`)}
	if l.key != "" {
		each[l.key] = encode("${each.key}")
	} else {
		each["filter"] = encode(body{"name": encode(l.filter), "values": encode([]string{"${each.key}"})})
	}
	if region, set := args["region"]; set {
		each["region"] = region
	}
	return map[string]body{l.source: first, c.Type: each}
}

// answerOf returns the answer for the objects that were read, and the listing that named them, if any.
func answerOf(c Create, objects, listed []object.Attributes) (a Answer, answered bool) {
	l, isListed := listings[c.Type]
	if isListed && (len(listed) == 0 || listed[0]["ids."+strconv.Itoa(len(objects))] != "") {
		return a, false // some object could not be read
	}
	found := newSieve(c, isListed)
	for _, o := range objects {
		if !l.isBuiltIn(o) {
			found.consider(o, nil)
		}
	}
	return found.Answer, isListed || len(found.Candidates) > 0
}

func (l listing) isBuiltIn(o object.Attributes) bool {
	for at, value := range o {
		if builtIn, _ := path.Match(l.builtIn, at); builtIn && value == "true" {
			return true
		}
	}
	return false
}

// several matches how providers say that a data source has more than one result. Any other error may
// mean that there is none, or that the lookup has failed.
var several = lazyregexp.New(`(?i)\bmultiple\b.*\b(match|found|results)|too many results|more than one|returned [2-9]\d* results`)

// planLookups adds a file to each of these modules, and plans. It returns what the data sources have
// read by TYPE.NAME, and the names of those that had several results.
func (s *Search) planLookups(ctx context.Context, files map[string][]byte) (read map[string][]object.Attributes, ambiguous map[string]bool, err error) {
	env, remove, err := s.Dir.GenerateIn("lookups.tf.json", files)
	if err != nil {
		return nil, nil, err
	}
	defer remove()
	defer os.Remove(s.Dir.Plan())
	// Without the lock, the plan can be killed at its time limit.
	args := append(runtime.Args{Parallelism: s.Steps.Args.Parallelism}.Plan(s.Dir.Plan(), false), "-lock=false")
	ambiguous = map[string]bool{}
	err = s.Steps.Read(ctx, step.Reading{Name: step.Lookup, Args: args, Env: env, Limit: commandTime, MayFail: true}, func(out io.Reader) error {
		for d := json.NewDecoder(out); ; {
			var e runtime.Event
			if err := d.Decode(&e); err != nil && !errors.As(err, new(*json.UnmarshalTypeError)) {
				return nil // the saved plan shows how far it got
			}
			if e.Diagnostic != nil && several().MatchString(e.Diagnostic.Summary+" "+e.Diagnostic.Detail) {
				at := address.WithoutKeys(e.Diagnostic.Address)
				ambiguous[at[strings.LastIndexByte(at, '.')+1:]] = true
			}
		}
	})
	if err != nil {
		return nil, nil, err
	}
	_, state, err := runtime.PlannedStates(s.Dir.Plan())
	if err != nil {
		return nil, nil, err
	}
	objects, err := object.ReadState(state, func(at string) bool { return strings.Contains(at, "."+blockPrefix) })
	read = map[string][]object.Attributes{}
	for _, o := range objects {
		key := strings.TrimPrefix(address.InModule(o.Address), "data.")
		read[key] = append(read[key], o.Attributes)
	}
	return read, ambiguous, err
}

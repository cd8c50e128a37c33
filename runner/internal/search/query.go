package search

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"strconv"

	"github.com/captf/captf-runner/runner/internal/object"
	"github.com/captf/captf-runner/runner/internal/step"
)

// query lists all objects of a type with `terraform query`, from Terraform 1.14. Other runtimes show no
// list resources in a schema.
type query struct{}

// listLimit replaces the default of 100 objects.
const listLimit = 100_000

func (query) find(ctx context.Context, s *Search, creates []Create) (map[string]Answer, error) {
	var (
		blocks = map[string]map[string]body{} // by type and name
		names  = map[string]string{}          // by type and content, since many creates can share a list
		askers = map[string][]Create{}        // by the address of the list
	)
	for _, c := range creates {
		schema, err := s.schemaOf(ctx, c)
		if err != nil {
			return nil, err
		}
		list, exists := schema.lists[c.Type]
		config, usable := list.arguments(c, "")
		if _, better := listings[c.Type]; !exists || !usable || better || c.Provider.Module != "" { // a list can only stand in the root
			continue
		}
		b := body{"provider": encode(c.Provider.Reference()), "config": encode(config), "include_resource": []byte("true"), "limit": []byte(strconv.Itoa(listLimit))}
		key := c.Type + string(encode(b))
		if names[key] == "" {
			names[key] = blockName(len(names))
			put(blocks, c.Type, names[key], b)
		}
		at := "list." + c.Type + "." + names[key]
		askers[at] = append(askers[at], c)
	}
	if len(askers) == 0 {
		return nil, nil
	}
	remove, err := s.Dir.Generate("lists.tfquery.json", encode(body{"list": encode(blocks)}))
	if err != nil {
		return nil, err
	}
	defer remove()
	var answers map[string]Answer
	for _, asking := range askers {
		s.await(ctx, asking...)
	}
	err = s.Steps.Read(ctx, step.Reading{Name: step.Query, Args: []string{"query", "-json"}, Limit: commandTime}, func(out io.Reader) (err error) {
		answers, err = readLists(out, askers)
		return err
	})
	return answers, err
}

// readLists returns an answer for the creates whose list has ended.
func readLists(out io.Reader, askers map[string][]Create) (map[string]Answer, error) {
	sofar, answers := map[string]*sieve{}, map[string]Answer{}
	for _, creates := range askers {
		for _, c := range creates {
			sofar[c.Address] = newSieve(c, true)
		}
	}
	for d := json.NewDecoder(out); ; {
		var line struct {
			Found struct {
				Address  string
				Identity json.RawMessage
				Object   object.Attributes `json:"resource_object"`
			} `json:"list_resource_found"`
			Ended struct {
				Address string
				Total   int
			} `json:"list_complete"`
		}
		if err := d.Decode(&line); errors.Is(err, io.EOF) {
			return answers, nil
		} else if err != nil {
			return nil, err
		}
		for _, c := range askers[line.Found.Address] {
			if found := line.Found; found.Object.ID() == "" {
				sofar[c.Address].Complete = false // the provider could not read it
			} else {
				sofar[c.Address].consider(found.Object, found.Identity)
			}
		}
		for _, c := range askers[line.Ended.Address] {
			if line.Ended.Total < listLimit {
				answers[c.Address] = sofar[c.Address].Answer
			}
		}
	}
}

// blockPrefix starts the names of generated blocks.
const blockPrefix = "captf_recovery_"

func blockName(n int) string { return blockPrefix + strconv.Itoa(n) }

func put(blocks map[string]map[string]body, kind, name string, b body) {
	if blocks[kind] == nil {
		blocks[kind] = map[string]body{}
	}
	blocks[kind][name] = b
}

package backend

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/captf/captf-runner/internal/options/setting"
	"github.com/captf/captf-runner/internal/text/lazyregexp"
	"github.com/captf/captf-runner/runner/internal/preparing/workdir"
	"github.com/captf/captf-runner/runner/internal/reporting/failure"
	"github.com/captf/captf-runner/runner/root"
)

// Declare makes sure that the root in dir keeps its state where the flags or its own backend block
// say, and completes the settings from that block. A root without one would keep its state in the
// pod and lose it, so it gets one; added says so.
func (s *Settings) Declare(module *root.Module, dir *workdir.Dir) (added bool, err error) {
	kind, err := s.kindOf(module)
	if err == nil && s.Kind == "" {
		err = s.become(kind)
	}
	if err != nil {
		return false, err
	}
	if b := module.Backend; b != nil {
		constants, others := b.Settings(dir.Root)
		maps.Copy(constants, s.Values)
		for key, value := range s.inherited {
			if constants[key] == "" && !slices.Contains(others, key) {
				constants[key] = value
			}
		}
		s.Values = constants
		s.Incomplete = slices.ContainsFunc(others, func(key string) bool { return s.Values[key] == "" })
	} else if added = len(module.Broken) == 0; added { // otherwise the runtime explains what is wrong with the file
		if err := os.WriteFile(filepath.Join(dir.Root, root.OverrideName), root.Override(kind), 0o600); err != nil {
			return false, failure.Workdir(err)
		}
	}
	return added, s.checkOutlives(dir.Path)
}

// kindOf returns the type of backend on which the flags and the root agree.
func (s *Settings) kindOf(module *root.Module) (string, error) {
	switch b, kind := module.Backend, cmp.Or(s.Kind, s.infer()); {
	case module.Cloud != nil:
		return "", failure.Usagef("root: %s declares a cloud block, which keeps the state elsewhere: "+
			"first move that state in, as with `terraform state pull | captf state push STACK -`, or everything is created again; then remove the block", module.Cloud.File)
	case b != nil:
		_, owner := s.foreign(b.Type)
		if kind = cmp.Or(s.Kind, owner, b.Type); kind != b.Type {
			return "", failure.Usagef("root: %s declares backend %q, but the settings are for %q: the state would go elsewhere; remove the block or change the settings",
				b.File, b.Type, kind)
		}
		return kind, nil
	case kind == "" && len(module.Broken) == 0:
		return "", failure.Usagef("root declares no backend and --backend-config names none: the state would be lost with the pod; give --stack in a Job, and elsewhere --backend and --backend-config, or --local")
	default:
		return kind, nil
	}
}

// checkOutlives returns an error if the backend would not keep the state at all, or only in the
// working directory, which the next run empties.
func (s *Settings) checkOutlives(workdir string) error {
	path := s.Values["path"]
	inside := !filepath.IsAbs(path) || strings.HasPrefix(filepath.Clean(path), workdir+string(filepath.Separator))
	if s.Kind == "inmem" || s.Kind == "local" && inside {
		return failure.Usagef("root: backend %q would keep the state only for this run, and the next one would "+
			"create everything again: use another backend, or --local; "+
			"backend \"local\" needs an absolute path outside of --workdir", s.Kind)
	}
	return nil
}

// Confirm checks that init has configured the expected backend. This is necessary if a file of the
// root could not be parsed completely: it may declare another backend, and without any the state
// would be lost.
func (s *Settings) Confirm(module *root.Module, dir *workdir.Dir) error {
	if len(module.Broken) == 0 {
		return nil
	}
	if kind := Configured(dir.Configured()).Kind; kind == "" || s.Kind != "" && kind != s.Kind {
		return failure.Usagef("root: %s is larger than 1 MiB or nested too deep to be read, and init configured backend %q, not %q: "+
			"the state would go elsewhere; declare the backend in a file of its own", strings.Join(module.Broken, ", "), kind, s.Kind)
	}
	return nil
}

// Configured returns Kind and Values as init has recorded them in a file, without what came from the
// environment. Both are empty if the file cannot be read.
func Configured(path string) *Settings {
	var doc struct {
		Backend struct {
			Type   string
			Config map[string]json.RawMessage
		}
	}
	data, _ := os.ReadFile(path)
	_ = json.Unmarshal(data, &doc)
	s := &Settings{Kind: doc.Backend.Type, Values: map[string]string{}}
	for key, value := range doc.Backend.Config {
		var text string
		if json.Unmarshal(value, &text) != nil {
			compact, _ := json.Marshal(value)
			text = string(compact)
		}
		if text != "" { // which unset ones are listed depends on the runtime and its version
			s.Values[key] = text
		}
	}
	return s
}

var pgLogin = lazyregexp.New(`[^/@]*@|\b(user|password)=[^\s&]*`)

// Fingerprint returns a short name for the state, once init has recorded its settings in this file.
// getenv is that of the runtime.
func (s *Settings) Fingerprint(configured string, getenv func(string) string) string {
	recorded, hash := Configured(configured), sha256.New()
	for _, key := range setting.Locating {
		fmt.Fprintf(hash, "%q", cmp.Or(recorded.Values[key], s.Values[key]))
	}
	if s.workspace != "" {
		fmt.Fprintf(hash, "%q", []string{s.workspace, recorded.Values["workspace_key_prefix"]})
	}
	if s.Kind == "pg" { // usually set in the environment
		server := cmp.Or(recorded.Values["conn_str"], getenv("PG_CONN_STR"))
		fmt.Fprintf(hash, "%q", []string{pgLogin().ReplaceAllString(server, ""), getenv("PGHOST"), getenv("PGDATABASE"), getenv("PG_SCHEMA_NAME")})
	}
	return fmt.Sprintf("%s-%x", s.Kind, hash.Sum(nil)[:8])
}

// Package root reads the configuration files of a module before a runtime does: it tells which
// backend the module declares, which of its variables are sensitive, and whether it is a module at
// all.
//
// A controller does not need this package. It is a part of the runner, which works inside the Job.
//
// It is not a validator. If a file cannot be parsed completely, [Scan] lists it in [Module.Broken]
// and reads the rest. The runtime explains better what is wrong with a file, but the caller must
// know that such a file may declare a backend.
//
// Start with [Scan], and use [Override] for a module that declares no backend.
package root

import (
	"fmt"
	"path/filepath"
	"slices"

	"github.com/captf/captf-runner/internal/files/hclfile"
)

// Module is what the top-level configuration files of a directory declare.
type Module struct {
	// Files has the names of the files that were read, sorted.
	Files []string
	// Broken has the names of those Files that could not be parsed completely: not a regular file,
	// larger than 1 MiB, nested too deeply, or with errors. What was found in them is included, but
	// they may declare more.
	Broken []string
	// Backend is the backend block, or nil if there is none. If several files declare one, which
	// the runtimes reject, it is the first.
	Backend *Backend
	// Cloud is the location of the cloud block, or nil if there is none.
	Cloud *Location
	// Variables has the declared input variables by name.
	Variables map[string]Variable
	// Providers has the local names in required_providers.
	Providers []string
}

// Backend is a declared backend.
type Backend struct {
	Type string // "kubernetes", "http", …
	Location
}

// Location is a place in a configuration file.
type Location struct {
	File string // name of the file in the module's directory
	Line int    // starting at 1
}

// Variable is a declared input variable.
type Variable struct {
	// Sensitive is true if the declaration has sensitive or ephemeral, unless that is clearly false.
	Sensitive bool
	// Ephemeral is true if it has ephemeral, in the same sense. An override file can set it either way.
	Ephemeral bool
	// NotSensitive is true if it says sensitive = false. Sensitive takes precedence.
	NotSensitive bool
	// Type is the type constraint as it is written, or empty if there is none.
	Type string
	// Default has the strings and numbers in the default value, at any depth.
	Default []string
}

// Scan reads the configuration files at the top level of dir as OpenTofu does: a .tofu file
// replaces the .tf file of the same name. A backend or cloud block in an override file replaces any
// other. The error says that dir or a file in it could not be read.
func Scan(dir string) (*Module, error) { return scan(dir, openTofu) }

// ScanTerraform is like [Scan] but reads dir as Terraform does, which ignores .tofu files,
// including any backend that they declare.
func ScanTerraform(dir string) (*Module, error) { return scan(dir, terraform) }

func scan(dir string, reads dialect) (*Module, error) {
	names, err := list(dir)
	if err != nil {
		return nil, fmt.Errorf("root module: %w", err)
	}
	names = reads(names)
	m := &Module{Files: names, Variables: make(map[string]Variable)}
	found := make(map[string]declarations, len(names))
	for _, name := range names {
		d, whole, err := declarationsOf(filepath.Join(dir, name))
		if err != nil {
			return nil, fmt.Errorf("root module: %w", err)
		}
		found[name] = d
		if !whole {
			m.Broken = append(m.Broken, name)
		}
	}
	for _, name := range names {
		if !hclfile.IsOverride(name) {
			m.add(found[name])
		}
	}
	for _, name := range names {
		if hclfile.IsOverride(name) {
			m.override(found[name])
		}
	}
	return m, nil
}

// add adds what an ordinary file declares.
func (m *Module) add(d declarations) {
	if m.Backend == nil {
		m.Backend = d.backend
	}
	if m.Cloud == nil {
		m.Cloud = d.cloud
	}
	m.addVariables(d)
	m.Providers = append(m.Providers, d.providers...)
}

// override adds what an override file declares. A backend block replaces a cloud block and the
// other way round. If the file has both, the cloud block wins.
func (m *Module) override(d declarations) {
	if d.backend != nil {
		m.Backend, m.Cloud = d.backend, nil
	}
	if d.cloud != nil {
		m.Backend, m.Cloud = nil, d.cloud
	}
	m.addVariables(d)
	m.Providers = append(m.Providers, d.providers...)
}

// addVariables merges declarations of the same variable. It stays sensitive if any declaration says
// so. For ephemeral, the last declaration with that argument decides, as in the runtimes.
func (m *Module) addVariables(d declarations) {
	for name, v := range d.variables {
		known := m.Variables[name]
		if !slices.Contains(d.setsEphemeral, name) {
			v.Ephemeral = known.Ephemeral
		}
		v.Sensitive = v.Sensitive || known.Sensitive
		v.NotSensitive = v.NotSensitive || known.NotSensitive
		v.Default = slices.Concat(known.Default, v.Default) // either may be the one in effect, and neither may be shown
		if v.Type == "" {
			v.Type = known.Type
		}
		m.Variables[name] = v
	}
}

// Package property defines the properties that every run must satisfy.
package property

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// Instance is the actual state of an instance at a moment, according to its agent. The state of a machine comes from
// the manager.
type Instance struct {
	Path     string
	Declared *model.Instance
	Machine  bool
	Address  string // machines
	State    lifecycle.State
	Imports  []message.Import // its current imports
	Parent   *Instance
	Children []*Instance
	// StartedWith are the exports that its latest start recipe received, sorted by name. It is nil if they are not
	// known.
	StartedWith []model.Variable
	Service     bool // it was last started as a service
	// Kept are the exports that a job still publishes while it is not started, because it is running again (LC-174).
	Kept []model.Variable
	// Succeeded is set for a job that was ever started. Importers may then have its stored exports (LC-176).
	Succeeded bool
	// Weight, if set, is what the instance publishes instead of its own weight (LC-161).
	Weight model.Value
}

// Broken is a violated property.
type Broken struct {
	Property string // the number of the requirement, or the name of the property
	Path     string
	Text     string

	words i18n.Text
}

// Violation returns a Broken whose texts can be translated.
func Violation(property i18n.Text, path string, what i18n.Text) Broken {
	return Broken{Property: i18n.Key(property), Path: path, Text: what.String(), words: what}
}

// Reason returns Text as a value that can be translated.
func (b Broken) Reason() i18n.Text { return i18n.Merge(b.Text, b.words) }

// Words describes the violation for users.
func (b Broken) Words() i18n.Text {
	return i18n.Textf("%s: %s %s", i18n.FromKey(b.Property), b.Path, b.Reason())
}

// String describes the violation.
func (b Broken) String() string { return b.Property + ": " + b.Path + " " + b.Text }

// Hierarchy checks LC-43 for an instance and its parent, and returns the violation and true if it is broken. The
// property must be true whenever their agent is not running a recipe.
func Hierarchy(i *Instance) (Broken, bool) {
	p := i.Parent
	if i.Machine || p == nil || p.Machine {
		return Broken{}, false
	}

	s := i.State
	above := p.State
	switch {
	case (s == lifecycle.DeployedStarted || s == lifecycle.Unresolved) && above != lifecycle.DeployedStarted,
		s == lifecycle.WaitingForAncestor && !above.Waits() && !p.isStarted() && above != lifecycle.Starting,
		above == lifecycle.NotDeployed && s != lifecycle.NotDeployed:
		what := i18n.Textf("is %s below %s, which is %s", s.String(), p.Path, above.String())
		return Violation(i18n.Raw("LC-43"), i.Path, what), true
	}

	return Broken{}, false
}

// Missing returns the prefixes of a component's mandatory imports for which has returns false, sorted (LC-50, LC-51).
func Missing(g *model.Graph, component string, has func(prefix string) bool) []string {
	c := g.Component(component)
	if c == nil {
		return nil
	}

	var missing []string
	for _, imp := range g.Imports(c) {
		if !imp.Optional && !has(imp.Prefix) && !slices.Contains(missing, imp.Prefix) {
			missing = append(missing, imp.Prefix)
		}
	}

	slices.Sort(missing)
	return missing
}

// Holds reports whether an instance currently has an import with the given prefix.
func (i *Instance) Holds(prefix string) bool {
	return slices.ContainsFunc(i.Imports, func(imp message.Import) bool { return imp.Prefix == prefix })
}

// address returns the address that an instance publishes, which is the address of the nearest machine above it that has
// one (LC-62).
func (i *Instance) address() string {
	for ; i != nil; i = i.Parent {
		if i.Machine && i.Address != "" {
			return i.Address
		}
	}
	return ""
}

// isStarted reports whether an instance is started, and therefore publishes its exports.
func (i *Instance) isStarted() bool { return i.State == lifecycle.DeployedStarted }

// publishedValues returns the exports of the latest start that counts for importers, or nil if they are not known.
func (i *Instance) publishedValues() []model.Variable {
	if i.Kept != nil {
		return i.Kept
	}
	return i.StartedWith
}

// prefixOf returns the part of a variable name before the first dot, or "" if there is no dot.
func prefixOf(full string) string {
	p, _, dotted := strings.Cut(full, ".")
	if !dotted {
		return ""
	}
	return p
}

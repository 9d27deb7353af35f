package check

import (
	"errors"
	"io/fs"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/external"
	"github.com/roboconf/workbench/model/near"
	"github.com/roboconf/workbench/model/properties"
	"github.com/roboconf/workbench/model/source"
)

// Blocks reports whether a finding prevents every run of the application. A severe finding in an environment, a target
// of an environment, a price list or the profile only prevents the runs that use that file.
func Blocks(p diag.Problem) bool {
	return p.Level() == diag.Severe && !config.IsEnvironmental(p.Place.File) && p.Code != diag.XProfileLine
}

// Blocked reports whether one of the findings prevents every run of the application.
func Blocked(problems []diag.Problem) bool { return slices.ContainsFunc(problems, Blocks) }

// checkConfigFiles checks the properties files in .roboconf, and reports the files in that folder that nothing reads.
func checkConfigFiles(s *checker) []diag.Problem {
	if s.fsys == nil || s.result.Recipe {
		return nil
	}

	if info, err := fs.Stat(s.fsys, config.Folder); err != nil || !info.IsDir() {
		return nil
	}

	found := config.Strays(s.fsys)
	add := func(file string, v *properties.Values, err error) {
		if err == nil {
			found = append(found, v.Problems...)
		} else if !errors.Is(err, fs.ErrNotExist) {
			details := []diag.Detail{detail(diag.KindException, err.Error())}
			found = append(found, diag.Problem{Code: diag.PIOError, Place: source.Place{File: file}, Details: details})
		}
	}

	v, err := config.Preferences(s.fsys)
	add(config.PreferencesFile, v, err)

	complete := s.result.HasGraph && !s.result.Holes && !s.result.Broken
	if v, err = config.ReadLab(s.fsys); err == nil && complete {
		s.checkVariableOwners(v)
	}

	add(config.LabFile, v, err)

	for _, name := range config.Names(s.fsys, config.Prices) {
		if slices.Contains(config.Handlers(), name) {
			v, err := config.PricesOf(s.fsys, name)
			add(config.Path(config.Prices, name), v, err)
		}
	}

	for _, name := range config.Names(s.fsys, config.Targets) {
		v, err := config.ReadTarget(s.fsys, name, func() []*model.Instance { return s.app.Instances })
		add(config.Path(config.Targets, name), v, err)
	}

	exports := &modelKeys{list: s.exportKeys}
	machines := &modelKeys{list: s.machineKeys}
	bindings := &modelKeys{list: s.bindKeys}
	for _, name := range config.Names(s.fsys, config.Environments) {
		e, err := config.ReadEnvironment(s.fsys, name)
		if err == nil && complete {
			s.checkVariableOwners(e.Values)
			checkModelKeys(e, exports, machines)
			s.checkExternalServices(e, bindings)
			s.checkIgnoredExportKeys(e)
			s.checkPartialExportKeys(e)
			s.checkIsolationInClusters(e)
		}
		add(config.Path(config.Environments, name), e.Values, err)
	}

	return found
}

// checkVariableOwners reports variables that are set for a component that does not exist or that is a machine.
func (s *checker) checkVariableOwners(values *properties.Values) {
	g := s.app.Graph
	for _, entry := range values.File.Entries {
		v, ok := config.VariableOf(entry.Key)
		if c := g.Component(v.Component); !ok || v.Component == "" || (c != nil && !g.IsMachine(c)) {
			continue
		}

		keys := modelKeys{list: func() (list []string) {
			for _, c := range g.Components() {
				if !g.IsMachine(c) {
					list = append(list, config.Variable{Component: c.Name, Name: v.Name}.Key())
				}
			}
			return list
		}}

		if !keys.has(entry.Key) {
			keys.reportUnknown(config.Environment{Values: values}, entry)
		}
	}
}

// modelKeys is the set of keys of one kind that the model allows in an environment. The keys are listed on first use,
// because most environments have no such key.
type modelKeys struct {
	list         func() []string
	set          map[string]bool
	known        *near.Known
	unknownCount int
}

func (k *modelKeys) has(key string) bool {
	if k.set == nil {
		keys := k.list()
		k.set = make(map[string]bool, len(keys))
		k.known = near.Among(keys, nil)
		for _, key := range keys {
			k.set[key] = true
		}
	}

	return k.set[key]
}

// reportUnknown reports a key that is not in the set. Only the first few unknown keys get suggestions, because each one
// has to be compared with all valid keys.
func (k *modelKeys) reportUnknown(e config.Environment, entry properties.Entry) *diag.Problem {
	p := e.Add(diag.XEnvironmentName, entry.KeySpan, detail(diag.KindName, entry.Key))
	k.unknownCount++
	if k.unknownCount <= maxSuggestions {
		names := k.known.Names(entry.Key)
		e.Suggest(p, entry.Key, names)
		if len(names) == 0 {
			e.Note(p, diag.Suggestion(nil, k.known.All()))
		}
	}

	return p
}

// maxSuggestions is the number of wrong keys that get a suggestion when there are many valid keys.
const maxSuggestions = 20

// checkModelKeys reports the keys of an environment that name an unknown variable or machine.
func checkModelKeys(e config.Environment, exports, machines *modelKeys) {
	for _, entry := range e.File.Entries {
		switch key := entry.Key; {
		case strings.HasPrefix(key, config.ExportPrefix+"/") && !exports.has(key):
			exports.reportUnknown(e, entry)
		case (strings.HasPrefix(key, "target.@") || strings.HasPrefix(key, "target./")) && !machines.has(key):
			properties.Soften(machines.reportUnknown(e, entry)) // a command can create that machine later
		}
	}
}

// checkExternalServices reports the keys of an environment that name an unknown binding, and URLs that do not fit their
// binding.
func (s *checker) checkExternalServices(e config.Environment, bindings *modelKeys) {
	for _, entry := range e.File.Entries {
		path, ok := strings.CutPrefix(entry.Key, config.BindPrefix)
		switch {
		case !ok || !strings.HasPrefix(path, "/"):
		case bindings.has(entry.Key):
			if reason := external.Check(s.app, path, entry.Value); reason.Text != "" {
				e.Refuse(entry, reason)
			}
		case model.Find(s.app.Instances, path) != nil:
			e.Note(bindings.reportUnknown(e, entry),
				diag.Say("%s is no binding: it needs the property for, a url, and no children", path))
		default:
			bindings.reportUnknown(e, entry)
		}
	}
}

// bindKeys returns the keys with which an environment can replace a binding.
func (s *checker) bindKeys() (keys []string) {
	for _, path := range external.Bindings(s.app) {
		keys = append(keys, config.BindPrefix+path)
	}
	return keys
}

// exportKeys returns the keys with which an environment can set a variable.
func (s *checker) exportKeys() (keys []string) {
	for _, name := range s.app.Settable() {
		keys = append(keys, config.ExportPrefix+name)
	}
	return keys
}

// machineKeys returns the keys with which an environment can set the target of machines.
func (s *checker) machineKeys() (keys []string) {
	for _, c := range s.graph.Components() {
		if s.graph.IsMachine(c) {
			keys = append(keys, "target.@"+c.Name)
		}
	}

	for at, i := range model.Walk(s.app.Instances) {
		if s.graph.IsMachine(s.graph.Component(i.Component)) {
			keys = append(keys, "target."+at)
		}
	}

	return keys
}

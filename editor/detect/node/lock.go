package node

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/Masterminds/semver/v3"
	"go.yaml.in/yaml/v4"

	"github.com/roboconf/workbench/editor/detect"
)

// lockedDependencies returns the dependencies that a lock file has for a package, with the ranges that it was made for.
type lockedDependencies func(m *manifest) map[string]string

// checkLockFile reports whether the lock file was made for the current dependencies. If not, it adds a finding.
func (p *project) checkLockFile(pm packageManager) bool {
	if at := p.Find(pm.lockFile, "\n<<<<<<< "); at.Line > 0 {
		p.Fail(detect.Place{File: pm.lockFile, Line: at.Line + 1},
			"a merge left a conflict; run %s install, and commit the result", pm.tool)
	}

	readers := map[tool]func(string) lockedDependencies{npm: p.readNPMLock, pnpm: p.readPNPMLock, yarn: p.readYarnLock}
	read := readers[pm.tool](pm.lockFile)
	for _, m := range p.allPackages() {
		want := m.allDependencies()
		have := read(m)
		for _, name := range slices.Sorted(maps.Keys(want)) {
			got, ok := have[name]
			isOutdated := !ok || (got != want[name] && !p.mayBeOverridden(name))
			if isOutdated {
				p.Note(p.lineOf(m, name), "%s lacks %s %s, so versions may change with each build; run %s install, "+
					"and commit the result", pm.lockFile, name, want[name], pm.tool)
				return false
			}
		}

		// Only pnpm refuses a lock file with extra packages.
		if pm.tool == pnpm && len(have) > len(want) && !strings.Contains(p.Text(m.file), "peerDependencies") {
			p.Note(detect.Place{File: pm.lockFile}, "it has packages that %s no longer names; run pnpm install, "+
				"and commit the result", m.file)
			return false
		}
	}

	return true
}

var overrides = regexp.MustCompile(`(?s)\b(?:overrides|resolutions)"?:(.*)`)

// mayBeOverridden reports whether the project may replace the range of a dependency.
func (p *project) mayBeOverridden(name string) bool {
	text := firstGroup(overrides, p.Text(p.root.file)) + firstGroup(overrides, p.Text(pnpmWorkspace))
	return strings.Contains(text, name)
}

// readNPMLock reads a package-lock.json. Format 1 has no ranges, so there a version satisfies every range that allows
// it.
func (p *project) readNPMLock(name string) lockedDependencies {
	var lock struct {
		Packages     map[string]*manifest
		Dependencies map[string]struct{ Version string }
	}

	p.JSON(name, &lock)
	return func(m *manifest) map[string]string {
		if entry := lock.Packages[strings.TrimPrefix(m.dir, ".")]; entry != nil {
			return entry.allDependencies()
		}

		have := m.allDependencies()
		maps.DeleteFunc(have, func(name, wanted string) bool {
			entry, ok := lock.Dependencies[name]
			allowed, badRange := semver.NewConstraint(wanted)
			got, badVersion := semver.NewVersion(entry.Version)
			isOutOfRange := badRange == nil && badVersion == nil && !allowed.Check(got)
			return !ok || isOutOfRange
		})

		return have
	}
}

// pnpmImporter is a package of the project in a pnpm-lock.yaml. Formats before 6 have the ranges in Specifiers.
type pnpmImporter struct {
	Specifiers   map[string]string `yaml:"specifiers"`
	Dependencies map[string]any    `yaml:"dependencies"`
	Dev          map[string]any    `yaml:"devDependencies"`
	Optional     map[string]any    `yaml:"optionalDependencies"`
}

// readPNPMLock reads a pnpm-lock.yaml (github.com/pnpm/spec). Without a workspace, formats before 9 have no importers.
func (p *project) readPNPMLock(name string) lockedDependencies {
	documents := strings.Split(p.Text(name), "\n---\n")
	head, _, _ := strings.Cut(documents[len(documents)-1], "\npackages:")

	var lock struct {
		Root      pnpmImporter            `yaml:",inline"`
		Importers map[string]pnpmImporter `yaml:"importers"`
	}

	if yaml.Unmarshal([]byte(head), &lock) != nil {
		p.Fail(detect.Place{File: name}, "this is not a pnpm lock file; delete it, and run pnpm install")
	}

	return func(m *manifest) map[string]string {
		importer, ok := lock.Importers[m.dir]
		if !ok && m == p.root {
			importer = lock.Root
		}

		have := map[string]string{}
		maps.Copy(have, importer.Specifiers)
		for _, entries := range []map[string]any{importer.Dev, importer.Dependencies, importer.Optional} {
			for name, entry := range entries {
				if fields, ok := entry.(map[string]any); ok {
					have[name], _ = fields["specifier"].(string)
				}
			}
		}

		return have
	}
}

// readYarnLock reads a yarn.lock. Each entry starts with a line that lists the NAME@RANGE that it resolves.
func (p *project) readYarnLock(name string) lockedDependencies {
	entries := map[string]bool{}
	for line := range strings.Lines(p.Text(name)) {
		if line, found := strings.CutSuffix(line, ":\n"); found && !strings.HasPrefix(line, " ") {
			for entry := range strings.SplitSeq(strings.ReplaceAll(line, `"`, ""), ", ") {
				entry, _, _ = strings.Cut(entry, "::") // what follows names the package that has a local path
				entries[entry] = true
			}
		}
	}

	return func(m *manifest) map[string]string {
		have := m.allDependencies()
		maps.DeleteFunc(have, func(name, wanted string) bool {
			member := slices.ContainsFunc(p.members, func(m *manifest) bool { return m.Name == name })
			isLocked := entries[name+"@"+wanted] || entries[name+"@npm:"+wanted]
			if isLocked || member {
				return false
			}

			return !p.mayBeOverridden(name) && !strings.HasPrefix(wanted, "catalog:")
		})
		return have
	}
}

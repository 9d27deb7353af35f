package node

import (
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/Masterminds/semver/v3"

	"github.com/roboconf/workbench/editor/detect"
)

// lockedPackage is an entry of package-lock.json.
type lockedPackage struct {
	Version              string
	Peer                 bool
	Dependencies         map[string]string
	OptionalDependencies map[string]string
	BundleDependencies   any
	PeerDependencies     map[string]string
	PeerDependenciesMeta map[string]struct{ Optional bool }
}

// lockedPackages are the entries of package-lock.json, by folder.
type lockedPackages map[string]lockedPackage

// readLockedPackages returns the entries of the lock file, or nil unless npm 7 or later follows it in a new model.
func (p *project) readLockedPackages(m packageManager) lockedPackages {
	if m.tool != npm || m.major <= 6 || m.lockFile == "" || p.EarlierModel {
		return nil
	}

	var lock struct{ Packages lockedPackages }
	p.JSON(m.lockFile, &lock)

	return lock.Packages
}

// installedDirs returns the folders of the packages that the project depends on, in order.
func (packages lockedPackages) installedDirs() []string {
	dirs := slices.Sorted(maps.Keys(packages))
	return slices.DeleteFunc(dirs, func(dir string) bool { return !strings.Contains(dir, "node_modules/") })
}

// installsPeers reports whether the lock file has a package that is only there as the peer of another.
func (packages lockedPackages) installsPeers() bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(packages)), func(l lockedPackage) bool { return l.Peer })
}

// checkIndirectDependencies reports whether the lock file has all that its packages depend on. If not, it adds a
// finding. Some versions of npm leave out what only an optional package needs, and "npm ci" of others refuses that.
func (p *project) checkIndirectDependencies(m packageManager, packages lockedPackages) bool {
	needsPeers := packages.installsPeers() && !p.ignoresPeers()

	for _, dir := range packages.installedDirs() {
		for _, name := range packages[dir].required(needsPeers) {
			if _, found := resolve(packages, dir, name); !found {
				p.Note(detect.Place{File: m.lockFile}, "it lacks the indirect dependency %s, whose version may change "+
					"with each build; run npm install, and commit the result", name)
				return false
			}
		}
	}

	return true
}

// required returns the names of the packages that the lock file must have for this one, in order.
func (l lockedPackage) required(withPeers bool) []string {
	if l.BundleDependencies != nil { // they are in its archive
		return nil
	}

	names := slices.AppendSeq(slices.Collect(maps.Keys(l.Dependencies)), maps.Keys(l.OptionalDependencies))
	for name := range l.PeerDependencies {
		if withPeers && !l.PeerDependenciesMeta[name].Optional {
			names = append(names, name)
		}
	}

	slices.Sort(names)

	return names
}

// ignoresPeers reports whether the project tells npm not to install peer dependencies.
func (p *project) ignoresPeers() bool { return strings.Contains(p.Text(".npmrc"), "legacy-peer-deps") }

// peerOption returns the option with which npm must have written a lock file whose peer dependencies are not met, or ""
// if they are. npm refuses such a file without that option ("npm ci" in its manual).
func (p *project) peerOption(packages lockedPackages) string {
	hasUnmetPeer := slices.ContainsFunc(packages.installedDirs(), func(dir string) bool {
		return !peersAreMet(packages, dir)
	})

	switch {
	case !hasUnmetPeer || p.ignoresPeers():
		return ""
	case packages.installsPeers(): // --legacy-peer-deps would leave these packages out
		return "--force"
	}

	return "--legacy-peer-deps"
}

// peersAreMet reports whether the package in a folder finds each of its peers in a version that it accepts.
func peersAreMet(packages lockedPackages, dir string) bool {
	for name, wanted := range packages[dir].PeerDependencies { // any order: one conflict is enough
		peer, found := resolve(packages, dir, name)
		if !found && !packages[dir].PeerDependenciesMeta[name].Optional {
			return false
		}

		allowed, err := semver.NewConstraint(wanted)
		version, invalid := semver.NewVersion(peer.Version)
		if found && err == nil && invalid == nil && wanted != "*" && !allowed.Check(version) {
			return false
		}
	}

	return true
}

// resolve returns the package that Node finds under a name, starting at a folder.
func resolve(packages lockedPackages, dir, name string) (lockedPackage, bool) {
	for {
		found, ok := packages[path.Join(dir, "node_modules", name)]
		if ok || dir == path.Dir(dir) {
			return found, ok
		}
		dir = path.Dir(dir)
	}
}

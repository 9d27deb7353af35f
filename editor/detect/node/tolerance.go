package node

import (
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/Masterminds/semver/v3"
)

// lockedPackage is an entry of package-lock.json.
type lockedPackage struct {
	Version              string
	Peer                 bool
	PeerDependencies     map[string]string
	PeerDependenciesMeta map[string]struct{ Optional bool }
}

// peerOption returns the option with which npm must have written a lock file whose peer dependencies are not met, or ""
// if they are. npm refuses such a file without that option ("npm ci" in its manual).
func (p *project) peerOption(m packageManager) string {
	if m.tool != npm || m.major <= 6 || m.lockFile == "" || p.EarlierModel {
		return ""
	}

	var lock struct{ Packages map[string]lockedPackage }
	p.JSON(m.lockFile, &lock)

	hasUnmetPeer := slices.ContainsFunc(slices.Collect(maps.Keys(lock.Packages)), func(dir string) bool {
		return strings.Contains(dir, "node_modules/") && !peersAreMet(lock.Packages, dir)
	})
	installsPeers := slices.ContainsFunc(slices.Collect(maps.Values(lock.Packages)), func(l lockedPackage) bool {
		return l.Peer
	})

	switch {
	case !hasUnmetPeer || strings.Contains(p.Text(".npmrc"), "legacy-peer-deps"):
		return ""
	case installsPeers: // --legacy-peer-deps would leave these packages out
		return "--force"
	}

	return "--legacy-peer-deps"
}

// peersAreMet reports whether the package in a folder finds each of its peers in a version that it accepts.
func peersAreMet(packages map[string]lockedPackage, dir string) bool {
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
func resolve(packages map[string]lockedPackage, dir, name string) (lockedPackage, bool) {
	for {
		found, ok := packages[path.Join(dir, "node_modules", name)]
		if ok || dir == path.Dir(dir) {
			return found, ok
		}
		dir = path.Dir(dir)
	}
}

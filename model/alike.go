package model

// namesToken identifies the set of names of a graph by its address. Two graphs that share the pointer have the same
// types, references, imports, exported names and installers. Values and places may differ.
type namesToken struct{ _ byte }

// Alike reports whether two graphs have the same types, references, imports, installers and exported names. It knows
// this only if one graph was updated from the other; otherwise it returns false.
func (g *Graph) Alike(other *Graph) bool { return other != nil && g.names == other.names }

// Alike reports whether two applications have the same instances, and graphs that differ at most in values and places.
// Like Graph.Alike, it knows this only if one was loaded from the other.
func (a *Application) Alike(other *Application) bool {
	if a == nil || other == nil || len(a.Instances) != len(other.Instances) {
		return false
	}
	return a.Graph.Alike(other.Graph) && (len(a.Instances) == 0 || &a.Instances[0] == &other.Instances[0])
}

// sameInstallers reports whether the changed types have the same installers as before.
func (g *Graph) sameInstallers(old *Graph, changed, changedFacets []int32) bool {
	for _, r := range changed {
		if old.sorted[r].Installer.Name != g.sorted[r].Installer.Name {
			return false
		}
	}

	for _, r := range changedFacets {
		if old.sortedFacets[r].Installer.Name != g.sortedFacets[r].Installer.Name {
			return false
		}
	}

	return true
}

package command

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/model"
)

// Instances maps the paths of instances to their components. It is the state that a script sees.
type Instances map[string]string

// Of returns the instances of an application.
func Of(roots []*model.Instance) Instances {
	all := make(Instances)
	for path, i := range model.Walk(roots) {
		if _, known := all[path]; !known {
			all[path] = i.Component
		}
	}
	return all
}

// simulatedApp is the state of the application after the earlier instructions of a script.
type simulatedApp struct {
	componentByPath Instances
	// ownsMap is true once the map componentByPath is a copy that may be changed.
	ownsMap bool
	// originalPaths are the sorted paths before the script, or nil until first use. An application has many paths and a
	// script changes few, so added holds the new paths, sorted, and removed holds the removed paths.
	originalPaths, added []string
	removed              map[string]bool
	// deployed are the paths that an earlier instruction deploys (CMD-50).
	deployed map[string]bool
	// lastUsedIndex maps a name pattern with an index to the number up to which all indexes are in use. It is cleared
	// when an instance is removed.
	lastUsedIndex map[string]int
}

func (s *simulatedApp) has(path string) bool {
	_, ok := s.componentByPath[path]
	return ok
}

// listOriginalPaths computes originalPaths if that has not been done yet.
func (s *simulatedApp) listOriginalPaths() {
	if s.originalPaths == nil && len(s.componentByPath) > 0 && !s.ownsMap {
		s.originalPaths = slices.Sorted(maps.Keys(s.componentByPath))
	}
}

// sortedPaths returns all paths, sorted. Callers must not change them.
func (s *simulatedApp) sortedPaths() []string { return s.pathsWithPrefix("") }

// pathsWithPrefix returns the paths with a prefix, sorted. Callers must not change them.
func (s *simulatedApp) pathsWithPrefix(prefix string) []string {
	s.listOriginalPaths()
	old := rangeWithPrefix(s.originalPaths, prefix)

	added := rangeWithPrefix(s.added, prefix)
	if len(added) == 0 && len(s.removed) == 0 {
		return old
	}

	all := make([]string, 0, len(old)+len(added))
	for _, path := range old {
		for len(added) > 0 && added[0] < path {
			all = append(all, added[0])
			added = added[1:]
		}

		if !s.removed[path] {
			all = append(all, path)
		}
	}

	return append(all, added...)
}

// rangeWithPrefix returns the part of sorted texts with a prefix.
func rangeWithPrefix(sorted []string, prefix string) []string {
	if prefix == "" {
		return sorted
	}

	first, _ := slices.BinarySearch(sorted, prefix)
	end := first
	for end < len(sorted) && strings.HasPrefix(sorted[end], prefix) {
		end++
	}

	return sorted[first:end]
}

// subtree returns a path and the paths below it, sorted.
func (s *simulatedApp) subtree(path string) []string {
	below := s.pathsWithPrefix(path + "/")
	if !s.has(path) {
		return below
	}
	return append([]string{path}, below...)
}

// instancesOf returns the paths of the instances with exactly this component, sorted.
func (s *simulatedApp) instancesOf(component string) (paths []string) {
	for _, p := range s.sortedPaths() {
		if s.componentByPath[p] == component {
			paths = append(paths, p)
		}
	}
	return paths
}

// copyOnWrite makes sure that the map is a copy that may be changed.
func (s *simulatedApp) copyOnWrite() {
	s.listOriginalPaths()

	if !s.ownsMap {
		s.componentByPath = maps.Clone(s.componentByPath)
		s.ownsMap = true
		if s.componentByPath == nil {
			s.componentByPath = make(Instances)
		}
	}
}

// set adds an instance, or changes its component.
func (s *simulatedApp) set(path, component string) {
	s.copyOnWrite()
	s.componentByPath[path] = component
	if _, known := slices.BinarySearch(s.originalPaths, path); known {
		delete(s.removed, path)
	} else if at, known := slices.BinarySearch(s.added, path); !known {
		s.added = slices.Insert(s.added, at, path)
	}
}

func (s *simulatedApp) create(path, component string) { s.set(path, component) }

// replicate copies a root instance and the instances below it.
func (s *simulatedApp) replicate(path, name string) {
	for _, p := range s.subtree(path) {
		s.set("/"+name+p[len(path):], s.componentByPath[p])
	}
}

// rename moves a subtree (DEV-24). Deployed instances stay deployed.
func (s *simulatedApp) rename(path, to string) {
	moved := s.subtree(path)
	components := make([]string, len(moved))
	deployed := make([]bool, len(moved))
	for i, p := range moved {
		components[i] = s.componentByPath[p]
		deployed[i] = s.deployed[p]
	}

	s.remove(path)

	for i, p := range moved {
		s.set(to+p[len(path):], components[i])
		if deployed[i] {
			s.deployed[to+p[len(path):]] = true
		}
	}
}

// remove removes a subtree.
func (s *simulatedApp) remove(path string) {
	s.copyOnWrite()
	s.lastUsedIndex = nil

	for _, p := range s.subtree(path) {
		delete(s.componentByPath, p)
		delete(s.deployed, p)

		if at, made := slices.BinarySearch(s.added, p); made {
			s.added = slices.Delete(s.added, at, at+1)
			continue
		}

		if s.removed == nil {
			s.removed = make(map[string]bool)
		}

		s.removed[p] = true
	}
}

// setDeployed marks paths as deployed or not.
func (s *simulatedApp) setDeployed(paths []string, deployed bool) {
	if s.deployed == nil {
		s.deployed = make(map[string]bool)
	}

	for _, p := range paths {
		if deployed {
			s.deployed[p] = true
		} else {
			delete(s.deployed, p)
		}
	}
}

// firstFreeIndex returns the smallest index, starting at 1, that gives an unused instance name when it is inserted
// between the pieces. It considers the instances directly below the path under, or the root instances if under is
// empty.
func (s *simulatedApp) firstFreeIndex(under string, pieces []string) string {
	key := under + "/" + strings.Join(pieces, "\x00")
	path := []byte(under + "/")
	for i := s.lastUsedIndex[key] + 1; ; i++ {
		path = append(path[:len(under)+1], pieces[0]...)
		for _, piece := range pieces[1:] {
			path = append(strconv.AppendInt(path, int64(i), 10), piece...)
		}

		if _, known := s.componentByPath[string(path)]; !known {
			if s.lastUsedIndex == nil {
				s.lastUsedIndex = make(map[string]int)
			}
			s.lastUsedIndex[key] = i - 1
			return strconv.Itoa(i)
		}
	}
}

// existingIndexes returns the numbers between a prefix and a suffix in the names of the instances directly below a
// path, sorted (CMD-42).
func (s *simulatedApp) existingIndexes(under, prefix, suffix string) (found []int) {
	start := under + "/" + prefix
	for _, path := range s.pathsWithPrefix(start) {
		if strings.Contains(path[len(under)+1:], "/") {
			continue
		}

		if name, ok := strings.CutSuffix(path[len(start):], suffix); ok {
			if i, err := strconv.Atoi(name); err == nil && strconv.Itoa(i) == name && i >= 0 {
				found = append(found, i)
			}
		}
	}

	slices.Sort(found)
	return found
}

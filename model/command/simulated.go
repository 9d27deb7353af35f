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
type simulated struct {
	of Instances
	// ownsMap is true once the map componentByPath is a copy that may be changed.
	owned bool
	// originalPaths are the sorted paths before the script, or nil until first use. An application has many paths and a
	// script changes few, so added holds the new paths, sorted, and removed holds the removed paths.
	start, added []string
	gone         map[string]bool
	// deployed are the paths that an earlier instruction deploys (CMD-50).
	deployed map[string]bool
	// lastUsedIndex maps a name pattern with an index to the number up to which all indexes are in use. It is cleared
	// when an instance is removed.
	taken map[string]int
}

func (s *simulated) has(path string) bool {
	_, ok := s.of[path]
	return ok
}

// listOriginalPaths computes originalPaths if that has not been done yet.
func (s *simulated) list() {
	if s.start == nil && len(s.of) > 0 && !s.owned {
		s.start = slices.Sorted(maps.Keys(s.of))
	}
}

// sorted returns all paths, sorted. Callers must not change them.
func (s *simulated) sorted() []string { return s.starting("") }

// starting returns the paths with a prefix, sorted. Callers must not change them.
func (s *simulated) starting(prefix string) []string {
	s.list()
	old := stretch(s.start, prefix)

	added := stretch(s.added, prefix)
	if len(added) == 0 && len(s.gone) == 0 {
		return old
	}

	all := make([]string, 0, len(old)+len(added))
	for _, path := range old {
		for len(added) > 0 && added[0] < path {
			all = append(all, added[0])
			added = added[1:]
		}

		if !s.gone[path] {
			all = append(all, path)
		}
	}

	return append(all, added...)
}

// stretch returns the part of sorted texts with a prefix.
func stretch(sorted []string, prefix string) []string {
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
func (s *simulated) subtree(path string) []string {
	below := s.starting(path + "/")
	if !s.has(path) {
		return below
	}
	return append([]string{path}, below...)
}

// instancesOf returns the paths of the instances with exactly this component, sorted.
func (s *simulated) instancesOf(component string) (paths []string) {
	for _, p := range s.sorted() {
		if s.of[p] == component {
			paths = append(paths, p)
		}
	}
	return paths
}

// copyOnWrite makes sure that the map is a copy that may be changed.
func (s *simulated) own() {
	s.list()

	if !s.owned {
		s.of = maps.Clone(s.of)
		s.owned = true
		if s.of == nil {
			s.of = make(Instances)
		}
	}
}

// set adds an instance, or changes its component.
func (s *simulated) set(path, component string) {
	s.own()
	s.of[path] = component
	if _, known := slices.BinarySearch(s.start, path); known {
		delete(s.gone, path)
	} else if at, known := slices.BinarySearch(s.added, path); !known {
		s.added = slices.Insert(s.added, at, path)
	}
}

func (s *simulated) create(path, component string) { s.set(path, component) }

// replicate copies a root instance and the instances below it.
func (s *simulated) replicate(path, name string) {
	for _, p := range s.subtree(path) {
		s.set("/"+name+p[len(path):], s.of[p])
	}
}

// rename moves a subtree (DEV-24). Deployed instances stay deployed.
func (s *simulated) rename(path, to string) {
	moved := s.subtree(path)
	components := make([]string, len(moved))
	deployed := make([]bool, len(moved))
	for i, p := range moved {
		components[i] = s.of[p]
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
func (s *simulated) remove(path string) {
	s.own()
	s.taken = nil

	for _, p := range s.subtree(path) {
		delete(s.of, p)
		delete(s.deployed, p)

		if at, made := slices.BinarySearch(s.added, p); made {
			s.added = slices.Delete(s.added, at, at+1)
			continue
		}

		if s.gone == nil {
			s.gone = make(map[string]bool)
		}

		s.gone[p] = true
	}
}

// deploy marks paths as deployed or not.
func (s *simulated) deploy(paths []string, deployed bool) {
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
func (s *simulated) free(under string, pieces []string) string {
	key := under + "/" + strings.Join(pieces, "\x00")
	path := []byte(under + "/")
	for i := s.taken[key] + 1; ; i++ {
		path = append(path[:len(under)+1], pieces[0]...)
		for _, piece := range pieces[1:] {
			path = append(strconv.AppendInt(path, int64(i), 10), piece...)
		}

		if _, known := s.of[string(path)]; !known {
			if s.taken == nil {
				s.taken = make(map[string]int)
			}
			s.taken[key] = i - 1
			return strconv.Itoa(i)
		}
	}
}

// indexes returns the numbers between a prefix and a suffix in the names of the instances directly below a path, sorted
// (CMD-42).
func (s *simulated) indexes(under, prefix, suffix string) (found []int) {
	start := under + "/" + prefix
	for _, path := range s.starting(start) {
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

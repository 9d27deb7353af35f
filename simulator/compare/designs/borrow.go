package designs

import (
	"io/fs"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/config"
)

// redirected is a file system in which some folders come from another one.
type redirected struct {
	own, other fs.FS
	folders    []string
}

// Open opens a file of the file system that has its folder.
func (r redirected) Open(name string) (fs.File, error) {
	if slices.ContainsFunc(r.folders, func(folder string) bool { return strings.HasPrefix(name+"/", folder+"/") }) {
		return r.other.Open(name)
	}
	return r.own.Open(name)
}

func (s *source) hasEnvironment(name string) bool {
	return slices.Contains(config.Names(s.files, config.Environments), name)
}

func (s *source) hasPrices() bool { return config.Names(s.files, config.Prices) != nil }

// filesFor returns the files of a design for one environment, which may be "", and the folder that declares this
// environment. An environment or the prices that the design lacks come from the other design, because they are often
// younger than the revision that it is compared with.
func (s *source) filesFor(environment string, other *source) (files fs.FS, dir string) {
	borrowed := redirected{own: s.files, other: other.files}
	dir = s.dir

	if environment != "" && !s.hasEnvironment(environment) {
		borrowed.folders = append(borrowed.folders, config.Environments, config.Targets)
		dir = other.dir
	}

	if !s.hasPrices() {
		borrowed.folders = append(borrowed.folders, config.Prices)
	}

	return borrowed, dir
}

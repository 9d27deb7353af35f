// Package hostimage creates a file system from the Debian packages of this host.
//
// It is used when no image can be pulled. The installed packages contain all that a base image needs. They are
// written as a tar archive, which an engine imports. That needs no network, no root permission and no additional
// tool.
package hostimage

import (
	"cmp"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
)

// ErrNoDebian means that the host does not use dpkg.
var ErrNoDebian = i18n.Errorf("this host has no Debian packages")

// Host describes the packages that are installed on a host. Open reads them once.
type Host struct {
	root     string
	packages map[string]*debPackage
	// providers maps each virtual package to the sorted names of the packages that provide it.
	providers  map[string][]string
	diversions map[string]diversion
	// mergedUsr maps each top-level folder that is a link to its target, such as "bin" to "usr/bin".
	mergedUsr map[string]string
}

// debPackage is a package that is fully or half installed.
type debPackage struct {
	name  string
	state string // as returned by parseState
	// essential is set if the package is essential or has the priority "required".
	essential bool
	// depends lists the dependencies. Each dependency is a list of alternatives.
	depends [][]string
	// paragraph is the entry of the package in the status file.
	paragraph string
	// infoName is the base name of the package's files in dpkg's info folder. It includes the architecture if the
	// package can be installed for several.
	infoName string
}

// diversion is a file that was renamed because another package provides a file with the same path.
type diversion struct{ renamedTo, byPackage string }

// Open reads the packages that are installed below a root folder. The root of this host is "/".
func Open(root string) (*Host, error) {
	h := &Host{
		root:       root,
		packages:   map[string]*debPackage{},
		providers:  map[string][]string{},
		diversions: map[string]diversion{},
		mergedUsr:  readMergedUsrLinks(root),
	}

	paragraphs, err := readStatus(root)
	if err != nil {
		return nil, err
	}

	for _, paragraph := range paragraphs {
		h.addPackage(paragraph)
	}

	for _, name := range h.providers {
		slices.Sort(name)
	}

	if err := h.loadDiversions(); err != nil {
		return nil, err
	}

	return h, nil
}

// addPackage parses a paragraph of the status file and records its package, unless the package has no files.
func (h *Host) addPackage(paragraph string) {
	f := parseFields(paragraph)
	name := f["Package"]
	state, present := parseState(f["Status"])
	if name == "" || !present {
		return
	}

	p := &debPackage{name: name, state: state, paragraph: withoutTriggers(paragraph), infoName: name}
	p.essential = f["Essential"] == "yes" || f["Priority"] == "required"
	p.depends = append(parseDependencies(f["Pre-Depends"]), parseDependencies(f["Depends"])...)

	if f["Multi-Arch"] == "same" {
		p.infoName = name + ":" + f["Architecture"]
	}

	h.packages[name] = p

	for _, list := range parseDependencies(f["Provides"]) {
		h.providers[list[0]] = append(h.providers[list[0]], name)
	}
}

// parseFields returns the fields of a paragraph. It drops continuation lines, which are not needed.
func parseFields(paragraph string) map[string]string {
	f := map[string]string{}
	for line := range strings.SplitSeq(paragraph, "\n") {
		if key, value, ok := strings.Cut(line, ":"); ok && !strings.HasPrefix(line, " ") {
			f[key] = strings.TrimSpace(value)
		}
	}
	return f
}

// parseDependencies parses a list such as "a (>= 1) | b, c:any". Each item of the result is a list of alternative
// package names.
func parseDependencies(text string) [][]string {
	var all [][]string
	for part := range strings.SplitSeq(text, ",") {
		var names []string
		for one := range strings.SplitSeq(part, "|") {
			name, _, _ := strings.Cut(strings.TrimSpace(one), " ")
			name, _, _ = strings.Cut(name, ":")
			if name != "" {
				names = append(names, name)
			}
		}

		if names != nil {
			all = append(all, names)
		}
	}

	return all
}

// loadDiversions reads dpkg's list of renamed files into h.diversions.
func (h *Host) loadDiversions() error {
	text, err := os.ReadFile(filepath.Join(h.root, "var/lib/dpkg/diversions"))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return i18n.Errorf("read the list of diversions: %w", err)
	}

	lines := strings.Split(strings.TrimSpace(string(text)), "\n")
	for ; len(lines) >= 3; lines = lines[3:] {
		h.diversions[lines[0]] = diversion{renamedTo: lines[1], byPackage: lines[2]}
	}

	return nil
}

// Installed reports whether a package, or one that provides it, is installed.
func (h *Host) Installed(name string) bool {
	p, ok := h.findPackage(name)
	return ok && p.state == stateInstalled
}

// findPackage returns the first package that has or provides one of the names. It prefers fully installed packages.
func (h *Host) findPackage(names ...string) (found *debPackage, ok bool) {
	for _, name := range names {
		for _, candidate := range append([]string{name}, h.providers[name]...) {
			p := h.packages[candidate]
			if p != nil && p.state == stateInstalled {
				return p, true
			}
			found = cmp.Or(found, p)
		}
	}

	return found, found != nil
}

// Minimal lists additional packages for machines: programs that recipes expect on any Debian server.
var Minimal = []string{
	"apt", "bash", "bzip2", "ca-certificates", "curl", "iproute2", "iputils-ping",
	"less", "netbase", "procps", "sudo", "tzdata", "wget", "xz-utils",
}

// Closure returns the essential and the named packages with all dependencies, sorted. missing lists named packages
// that are not installed. Half installed packages are not left out, so that Write refuses them.
func (h *Host) Closure(names ...string) (packages, missing []string) {
	included := map[string]bool{}
	var visit func(p *debPackage)
	visit = func(p *debPackage) {
		if included[p.name] {
			return
		}

		included[p.name] = true

		for _, choice := range p.depends {
			if d, ok := h.findPackage(choice...); ok {
				visit(d)
			}
		}
	}

	for _, name := range slices.Sorted(maps.Keys(h.packages)) {
		if p := h.packages[name]; p.essential {
			visit(p)
		}
	}

	for _, name := range names {
		if p, ok := h.findPackage(name); ok {
			visit(p)
		} else {
			missing = append(missing, name)
		}
	}

	return slices.Sorted(maps.Keys(included)), missing
}

// actualPath returns where a file of a package really is, relative to the root. It follows diversions and linked
// top-level folders.
func (h *Host) actualPath(p *debPackage, path string) string {
	if d, ok := h.diversions[path]; ok && d.byPackage != p.name {
		path = d.renamedTo
	}

	path = strings.TrimPrefix(path, "/")
	top, rest, below := strings.Cut(path, "/")
	if to, ok := h.mergedUsr[top]; ok && below {
		return to + "/" + rest
	}

	return path
}

// packageFiles returns the actual paths of the files of a package.
func (h *Host) packageFiles(name string) ([]string, error) {
	p := h.packages[name]
	text, err := os.ReadFile(filepath.Join(h.root, "var/lib/dpkg/info", p.infoName+".list"))
	if errors.Is(err, fs.ErrNotExist) {
		text, err = os.ReadFile(filepath.Join(h.root, "var/lib/dpkg/info", p.name+".list"))
	}

	if err != nil {
		return nil, i18n.Errorf("list the files of %s: %w", name, err)
	}

	var list []string
	for line := range strings.SplitSeq(strings.TrimSpace(string(text)), "\n") {
		if line != "" && line != "/." {
			list = append(list, h.actualPath(p, line))
		}
	}

	return list, nil
}

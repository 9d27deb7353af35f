package node

import (
	"cmp"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/Masterminds/semver/v3"

	"github.com/roboconf/workbench/editor/detect"
	"github.com/roboconf/workbench/internal/i18n"
)

// lastMinor holds the newest minor version of each major version of Node (nodejs.org/dist). Majors that still get
// releases, and upcoming majors, have some headroom, so that a project may be newer than this table.
var lastMinor = map[uint64]uint64{
	0: 12, 4: 9, 5: 12, 6: 17, 7: 10, 8: 17, 9: 11, 10: 24, 11: 15, 12: 22, 13: 14, 14: 21, 15: 14, 16: 20, 17: 9,
	18: 20, 19: 9, 20: 20, 21: 7, 22: 30, 23: 11, 24: 35, 25: 9, 26: 35, 27: 35, 28: 35,
}

// preferredMajors lists the major versions in the order in which they are tried for a range. Versions with long-term
// support come first.
var preferredMajors = []uint64{
	24, 26, 22, 20, 18, 16, 14, 12, 10, 25, 23, 21, 19, 17, 15, 13, 11, 27, 28, 9, 8, 7, 6, 5, 4, 0,
}

// oldestMajor is the first version whose npm has "ci". The images of older versions have a format that Docker has
// dropped.
const oldestMajor = 10

// versionAliases maps the version names of nvm and asdf to ranges.
var versionAliases = map[string]string{
	"*": "*", "lts": "*", "system": "*", "default": "*", "node": "26", "latest": "26", "current": "26", "stable": "26",
	"argon": "4", "boron": "6", "carbon": "8", "dubnium": "10", "erbium": "12", "fermium": "14", "gallium": "16",
	"hydrogen": "18", "iron": "20", "jod": "22", "krypton": "24",
}

// legacyLimits lists the newest Node with which old major versions of a package still build or load.
var legacyLimits = []struct {
	name       string
	upTo, node uint64
}{
	{"gulp", 3, 10},
	{"node-sass", 5, 14},
	{"node-sass", 7, 16},
	{"node-sass", 9, 18},
	{"webpack", 4, 16},
	{"react-scripts", 4, 16},
	{"@vue/cli-service", 4, 16},
	{"parcel-bundler", 1, 16},
	{"next", 11, 16},
	{"nuxt", 2, 16},
	{"gatsby", 3, 16},
	{"@angular/core", 14, 16},
	{"@angular/core", 16, 18},
	{"bcrypt", 3, 12},
	{"bcrypt", 5, 22},
	{"sqlite3", 4, 12},
	{"better-sqlite3", 7, 16},
	{"better-sqlite3", 9, 20},
	{"better-sqlite3", 11, 22},
	{"canvas", 2, 20},
	{"pg", 7, 12}, // it never connects on Node 14 (node-postgres, issue 2180)
	{"pg-promise", 9, 12},
	{"nedb", 1, 22},
}

// version is the version of Node that a project gets.
type version struct {
	major uint64
	// tag is the version as the image names it: "24", "22.19" or "22.19.0".
	tag string
	// needsLegacySSL is set if the build has a webpack that needs MD4, which Node provides only on request since 17.
	needsLegacySSL bool
}

// declaredVersion returns the Node range that the project declares, and the line that declares it.
func (p *project) declaredVersion() (string, detect.Place) {
	if text, at := p.Declared([]string{".nvmrc", ".node-version", p.app.path(".nvmrc")}, "nodejs", "node"); text != "" {
		return text, at
	}

	for _, m := range []*manifest{p.root, p.app} {
		text := cmp.Or(m.Volta["node"], m.Engines["node"])
		if m.DevEngines.Runtime.Name == "node" {
			text = cmp.Or(text, m.DevEngines.Runtime.Version)
		}

		if strings.TrimSpace(text) != "" {
			return text, p.lineOf(m, "node")
		}
	}

	return "*", detect.Place{File: p.root.file}
}

// chooseVersion returns the version of Node for the image, which is the first preferred version that the project
// allows. Old dependencies can select an older version, and a version below oldestMajor is raised, both with a note. If
// the declared version is invalid or does not exist, it reports a failure and returns the zero version.
func (p *project) chooseVersion() version {
	text, at := p.declaredVersion()
	wanted := cmp.Or(versionAliases[strings.TrimPrefix(strings.ToLower(text), "lts/")], text)
	allowed, err := semver.NewConstraint(wanted)
	if err != nil {
		p.Fail(at, "%q is not a valid Node version; write one such as %d, or a range such as >=22",
			text, preferredMajors[0])
		return version{}
	}

	pin, maxMajor, pinLine := p.findLegacyLimit()
	for _, major := range append([]uint64{maxMajor}, preferredMajors...) {
		minor, exists := newestMinor(allowed, major, lastMinor[major])
		if !exists {
			continue
		}

		v := version{major: max(major, oldestMajor)}
		v.tag = strconv.FormatUint(v.major, 10)
		v.needsLegacySSL = maxMajor <= 16 && major > 16

		exact, err := semver.StrictNewVersion(strings.TrimLeft(wanted, "=v"))
		switch {
		case major < oldestMajor:
			p.Note(at, "Node %s is too old to be built, so Node %d is used; declare a version that you have tried",
				text, oldestMajor)
		case err == nil && engineStrict.MatchString(p.Text(".npmrc")+p.Text(pnpmWorkspace)):
			v.tag = exact.String()
		case minor < lastMinor[major]:
			v.tag = fmt.Sprintf("%d.%d", major, minor)
		}

		if pin != "" && major == maxMajor {
			p.Note(pinLine, "Node %d is used, because %s is of that age; update it to get a newer Node", maxMajor, pin)
		}

		return v
	}

	p.Fail(at, "Node %s does not exist; write a version such as %d", text, preferredMajors[0])
	return version{}
}

var engineStrict = regexp.MustCompile(`(?m)^(engine-strict\s*=|engineStrict:)\s*true`)

// findLegacyLimit returns the dependency that needs the oldest Node, that Node version, and the line of the dependency.
// If there is no such dependency, it returns the default version.
func (p *project) findLegacyLimit() (pin i18n.Text, node uint64, at detect.Place) {
	// npm 7, from 2020, rewrites lock files of format 1. Libraries of that time call functions that Node 22 and 23 have
	// removed.
	node = preferredMajors[0]
	if strings.Contains(p.Text("package-lock.json"), `"lockfileVersion": 1,`) {
		pin = "the lock file"
		node = 20
		at = p.Find("package-lock.json", "lockfileVersion")
	} else if p.hasCommittedPackages() &&
		p.First("node_modules/.package-lock.json", "yarn.lock", "pnpm-lock.yaml") == "" {
		// npm 7 and later would have written the hidden lock file.
		pin = i18n.Raw("node_modules")
		node = 20
		at = detect.Place{File: p.root.file}
	}

	for _, limit := range legacyLimits {
		for _, m := range []*manifest{p.app, p.root} {
			major, known := singleMajor(m.allDependencies()[limit.name])
			if known && major <= limit.upTo && limit.node < node {
				pin = i18n.Textf("%s %d", limit.name, major)
				node = limit.node
				at = p.lineOf(m, limit.name)
			}
		}
	}

	return pin, node, at
}

var oneMajor = regexp.MustCompile(`^[~^=v ]*(\d+)[^| ]*$`)

// singleMajor returns the major version of a range that allows only one major version.
func singleMajor(text string) (uint64, bool) {
	found := oneMajor.FindStringSubmatch(text)
	if found == nil {
		return 0, false
	}

	major, err := strconv.ParseUint(found[1], 10, 64)
	return major, err == nil
}

// newestMinor returns the newest minor version, up to last, of which the range allows a patch.
func newestMinor(allowed *semver.Constraints, major, last uint64) (uint64, bool) {
	for n := range last + 1 {
		for patch := range uint64(50) {
			if allowed.Check(semver.New(major, last-n, patch, "", "")) {
				return last - n, true
			}
		}
	}

	return 0, false
}

// allowsMajor reports whether a text is a range that allows a release of a major version.
func allowsMajor(text string, major uint64) bool {
	allowed, err := semver.NewConstraint(text)
	if err != nil {
		return false
	}

	_, allows := newestMinor(allowed, major, 60)
	return allows
}

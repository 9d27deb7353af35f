package python

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// version is a release series, such as 3.13. The tag of the image selects its newest patch.
type version struct{ major, minor int }

func (v version) String() string { return fmt.Sprintf("%d.%d", v.major, v.minor) }

// Minor versions of Python 3. defaultMinor has wheels for nearly all libraries. Versions up to latestAccepted may have
// been released after this program.
const oldestMinor, defaultMinor, newestMinor, latestAccepted = 6, 13, 14, 17

var (
	fullVersion = regexp.MustCompile(`^\d+\.\d+\.\d+$`)
	// declaredVersion matches the forms of .python-version and runtime.txt.
	declaredVersion = regexp.MustCompile(`^(?i:c?python[-@]?)?(\d+)(?:\.(\d+)(?:\.\d+)?(?:[-+abrt/].*)?)?$`)
)

// chooseVersion takes the version from a version file, or else the best version that the manifest allows.
func (p *project) chooseVersion(m manifest) {
	text, at := p.Declared([]string{".python-version", "runtime.txt"}, "python")
	if text == "" && p.installer.name == "Pipenv" {
		var f pipenvFile
		p.TOML(pipfile, &f)
		text = cmp.Or(f.Requires.Full, f.Requires.Version)
		at = p.Find(pipfile, "python_")
	}

	switch parts := declaredVersion.FindStringSubmatch(text); {
	case text == "latest":
		p.version = version{3, newestMinor}
		return

	case parts != nil && (parts[1] != "3" || parts[2] != ""):
		p.version.major, _ = strconv.Atoi(parts[1])
		p.version.minor, _ = strconv.Atoi(parts[2])

		v := p.version
		isTooOld := v.major == 2 || (v.major == 3 && v.minor < oldestMinor)
		if isTooOld {
			p.Fail(at, "Python %s is too old to be built; name 3.%d or later", v, oldestMinor)
		} else if v.major != 3 || v.minor > latestAccepted {
			p.Fail(at, "Python %s does not exist; name a version from 3.%d to 3.%d", v, oldestMinor, newestMinor)
		} else if !rangeAllowsMinor(m.Project.Python, v.minor) {
			p.Warn(at, "Python %s is not %s, as %s demands; change one of them", v, m.Project.Python, pyproject)
		} else if preferred, oldLibrary := p.newestMinorForPins(); oldLibrary != nil && preferred < v.minor {
			p.Note(oldLibrary.at, "%s %s is older than Python %s, and may not work with it; if so, update it",
				oldLibrary.name, oldLibrary.pin, v)
		}

		return

	case parts == nil && text != "":
		p.Note(at, "%q is not a valid Python version, so it is ignored; write one such as 3.%d", text, defaultMinor)
	}

	p.chooseInRange(m)
}

// chooseInRange sets p.version to a version of Python that pyproject.toml allows. It tries the newest version that
// suits the pinned libraries, then older versions, then newer versions. It reports a failure if none is allowed.
func (p *project) chooseInRange(m manifest) {
	allowed := m.Project.Python
	if m.Tool.Poetry != nil && allowed == "" {
		allowed, _ = m.Tool.Poetry.Dependencies["python"].(string)
	}

	preferred, oldLibrary := p.newestMinorForPins()

	// Older versions come before newer versions, because they have more wheels.
	var candidates []int
	for minor := preferred; minor >= oldestMinor; minor-- {
		candidates = append(candidates, minor)
	}

	for minor := preferred + 1; minor <= latestAccepted; minor++ {
		candidates = append(candidates, minor)
	}

	at := slices.IndexFunc(candidates, func(minor int) bool { return rangeAllowsMinor(allowed, minor) })
	if at < 0 {
		p.Fail(p.Find(pyproject, allowed), "no version of Python is %s; allow one from 3.%d to 3.%d",
			allowed, oldestMinor, newestMinor)
		return
	}

	p.version = version{3, candidates[at]}
	if oldLibrary != nil && p.version.minor < defaultMinor {
		p.Note(oldLibrary.at,
			"no version of Python is declared, and %s %s is of the age of %s; to choose, write it into .python-version",
			oldLibrary.name, oldLibrary.pin, p.version)
	}
}

var clause = regexp.MustCompile(`(===|==|~=|!=|<=|>=|<|>|\^|~|=)?\s*(\d+)(?:\.(\d+|\*))?(?:\.(\d+|\*))?`)

// rangeAllowsMinor reports whether a PEP 440 or Poetry range allows a release of a minor version of Python 3.
func rangeAllowsMinor(allowed string, minor int) bool {
	const patches = 40
	for alternative := range strings.SplitSeq(allowed, "||") {
		clauses := clause.FindAllStringSubmatch(alternative, -1)
		for patch := range patches {
			isViolated := func(c []string) bool { return !satisfiesClause(c[1], c[2:], []int{3, minor, patch}) }
			if !slices.ContainsFunc(clauses, isViolated) {
				return true
			}
		}
	}

	return false
}

// satisfiesClause reports whether a release satisfies one clause of a range.
func satisfiesClause(operator string, parts []string, release []int) bool {
	var bound []int
	for _, part := range parts {
		if n, err := strconv.Atoi(part); err == nil {
			bound = append(bound, n)
		}
	}

	order := slices.Compare(release, append(slices.Clone(bound), 0, 0, 0)[:3])
	same := func(n int) bool { return slices.Equal(release[:n], bound[:n]) }
	switch operator {
	case ">=":
		return order >= 0
	case ">":
		return order > 0
	case "<=":
		return order <= 0
	case "<":
		return order < 0
	case "!=":
		return !same(len(bound))
	case "~=":
		return order >= 0 && same(max(len(bound)-1, 0))
	case "^":
		return order >= 0 && same(min(len(bound), 1))
	case "~":
		return order >= 0 && same(min(len(bound), 2))
	}

	return same(len(bound))
}

// firstReleases covers the libraries that depend on the Python version. For Python 3.8, 3.9 and so on up to the default
// version, it lists their first release that installs from a wheel and runs (their files and changelogs on PyPI).
var firstReleases = map[string]string{
	"aiohttp":            "0 3.7 3.8 3.8.3 3.9 3.10.5",
	"asyncpg":            "0 0.21 0.24 0.27 0.29 0.30",
	"backports-zoneinfo": "0 9 9 9 9 9",
	"celery":             "0 0 0 0 5.3 5.3",
	"cffi":               "1.13 1.14.3 1.15 1.15.1 1.16 1.17",
	"django":             "0 2.2 2.2 2.2 3.2 4.1",
	"flask":              "0 0 1.0 1.0 2.0 2.0",
	"frozenlist":         "0 0 1.2 1.3.3 1.4.1 1.5",
	"gevent":             "1.5 20.9 21.8 22.10 23.9 24.10",
	"greenlet":           "0 0.4.17 1.1 1.1.3 3.0 3.1",
	"grpcio":             "0 1.33 1.41 1.49.1 1.59 1.66.2",
	"httptools":          "0 0.1.2 0.3 0.5 0.6.1 0.6.2",
	"jinja2":             "0 0 2.11 2.11 2.11 2.11",
	"langchain":          "0 0 0 0 0 0.3.9", // earlier releases require NumPy 1
	"lxml":               "4.4.1 4.6 4.6.4 4.9.2 4.9.3 5.3",
	"markupsafe":         "0 1.1.1 1.1.1 1.1.1 2.0 2.0",
	"matplotlib":         "3.1.2 3.3.3 3.5 3.6 3.7.3 3.9.2",
	"msgpack":            "0 1.0.1 1.0.3 1.0.5 1.0.6 1.1",
	"multidict":          "0 5.0 5.2 6.0.3 6.0.5 6.1",
	"numpy":              "1.17.3 1.19.3 1.21.2 1.23.2 1.26 2.1",
	"orjson":             "0 3.4.1 3.6.4 3.8.1 3.9.5 3.10.7",
	"pandas":             "0.25.2 1.1.3 1.3.4 1.5 2.1.1 2.2.3",
	"pillow":             "6.2.1 8.0 8.3.2 9.2 10.0 10.4",
	"psycopg-binary":     "0 0 0 3.1.4 3.1.12 3.2.3",
	"psycopg2":           "2.8.4 2.8.4 2.8.4 2.9.5 2.9.9 2.9.10",
	"psycopg2-binary":    "2.8.4 2.8.6 2.9.1 2.9.5 2.9.9 2.9.10",
	"pydantic":           "0 0 1.8 1.10 1.10.15 1.10.17",
	"pydantic-core":      "0 0 0 0 2.10 2.20",
	"pyyaml":             "0 5.4 6.0 6.0 6.0.1 6.0.2",
	"scikit-learn":       "0.22 0.24 1.0.2 1.1.3 1.3.1 1.5.2",
	"scipy":              "1.3.2 1.5.4 1.7.2 1.9.2 1.11.2 1.14.1",
	"six":                "0 0 0 0 1.16 1.16",
	"sqlalchemy":         "0 0 0 1.3 1.4 2.0.31",
	"urllib3":            "0 0 1.23 1.23 1.26.5 1.26.5",
	"uvloop":             "0 0.15 0.16 0.17 0.18 0.21",
	"werkzeug":           "0 0.15.5 0.16 0.16 2.0 2.0",
	"yarl":               "0 1.6.1 1.7 1.8.2 1.9.3 1.10",
}

// newestMinorForPins returns the newest minor version on which the pinned libraries work, and the library that limits
// it.
func (p *project) newestMinorForPins() (minor int, oldLibrary *library) {
	const first = 8
	minor = defaultMinor
	for n, l := range p.libraries {
		releases := strings.Fields(firstReleases[l.name])
		if l.name == "pydantic" && !isOlderThan(l.pin, "2") {
			releases = strings.Fields("2 2 2 2 2.4 2.8") // it pins pydantic-core
		} else if l.name == "fastapi" && strings.Contains(l.extras, "all") {
			releases = strings.Fields("0 0 0.75.2") // earlier releases require PyYAML 5
		}

		at := slices.IndexFunc(releases, func(release string) bool { return isOlderThan(l.pin, release) })
		if l.name == "django" && isOlderThan(l.pin, "1.11.17") { // the first release for Python 3.7 (its release notes)
			return oldestMinor, &p.libraries[n]
		} else if at >= 0 && first+at-1 < minor && !strings.Contains(p.LineAt(l.at), "python_version") {
			minor = first + at - 1
			oldLibrary = &p.libraries[n]
		}
	}

	return minor, oldLibrary
}

var number = regexp.MustCompile(`\d+`)

// isOlderThan reports whether a pin is older than a release. It returns false for an empty pin.
func isOlderThan(pin, release string) bool {
	numbers := func(text string) (list []int) {
		for _, digits := range number.FindAllString(text, 3) {
			n, _ := strconv.Atoi(digits) // an overflow yields the largest int
			list = append(list, n)
		}
		return append(list, 0, 0, 0)[:3]
	}

	return pin != "" && slices.Compare(numbers(pin), numbers(release)) < 0
}

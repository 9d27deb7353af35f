//go:build e2e

package e2e

import (
	"bytes"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// releasedCommits may be named for a format that an earlier commit began, because users only had these.
var releasedCommits = []string{"8edc737", "7c6d33f", "dc3502be", "ae9cfc5c"}

// A marker is the line of Go source that sets the version of a format.
type marker struct {
	path    string // a pathspec of git; files have moved, so it is wide
	pattern string // an extended regular expression, in which # stands for the version
}

// usualMarker is the marker of the formats that markers lacks.
var usualMarker = marker{"*.go", `([fF]ormat|[vV]ersion) += #$`}

// markers are by the beginning of the row in docs/compatibility.md.
var markers = map[string]marker{
	"the node of a [volume":        {"docker/swarm/*.go", `[rR]ecordFormat += "#"`},
	"the identity of a [volume":    {"runtime/target/kubernetes/*.go", `"rbc\.volume-path"`},
	"a deployment":                 {"runtime/*.go", `[[:space:]]format += #$`},
	"manager: events, state":       {"runtime/manager/*.go", `journalFormat = #$`},
	"agent: messages, state":       {"runtime/agentd/journal/*.go", `[[:space:]]version += #$`},
	"the last build":               {"*.go", `LockFormat += #$`},
	"variables of the lab":         {"internal/config/*.go", `LabFile += `},
	"services of the profiles":     {"model/*.go", `LabInstancesFile += `},
	"the hosts that proxies name":  {"model/*.go", `UpstreamsFile += `},
	"files that a program wrote":   {"docker/*.go", `"written\.files"`},
	"the marker of an unfinished":  {"docker/*.go", `"rbc\.unfinished-copy"`},
	"host key of":                  {"*.go", `"rbc\.hostkey"`},
	"[applied SQL files]":          {"editor/detect/*.go", `"roboconf_migrations"`},
	"agent: the program of":        {"runtime/plugin/program/*.go", `strictPrefix = "#-"`},
	"agent: files that live":       {"*.go", `"ledger\.#"`},
	"secrets of applications":      {"*.go", `"application-secrets"`},
	"revisions of secrets":         {"*.go", `"\.revisions-#"`},
	"a [class]":                    {"course/class/*.go", `const Format = #$`},
	"kits":                         {"*/kitfile/*.go", `const Format = #$`},
	"what `init` generated":        {"*/scaffold/*.go", `(baseline|parts)Format = (., )*#$`},
	"sites and routes of that":     {"runtime/platform/container/*.go", `siteFormat = #$`},
	"rules and the pools":          {"runtime/platform/container/*.go", `"rules,omitempty"`},
	"the request log":              {"runtime/platform/container/*.go", `RequestsSuffix = `},
	"the container of that proxy":  {"docker/*.go", `"rbc\.proxy\.generation"`},
	"the anonymous volumes of a":   {"docker/*.go", `mountedSuffix = `},
	"the kit of a PostgreSQL":      {"internal/pgupgrade/*.go", `"roboconf-upgrade"`},
	"a member of a PostgreSQL":     {"catalogue/packages/postgresql-ha/*", `/cluster`},
	"what the proxy of one server": {"runtime/deployment/*.go", `servedFormat = #$`},
}

func markerOf(format string) (m marker, isOwn bool) {
	for prefix, m := range markers { // any order: at most one fits
		if strings.HasPrefix(format, prefix) {
			return m, true
		}
	}

	return usualMarker, false
}

// writtenSince is an entry of the column "Written since".
type writtenSince struct{ format, version, commit string }

var versionAndCommit = regexp.MustCompile(`^(?:(\d+): )?([0-9a-f]{7,40})$`)

// entriesOf returns the entries of all tables of stored formats.
func entriesOf(t *testing.T, page string) (entries []writtenSince) {
	_, section, _ := strings.Cut(page, "\n## Stored formats\n")
	section, _, _ = strings.Cut(section, "\n## ")

	for line := range strings.Lines(section) {
		cells := strings.Split(strings.Trim(line, "| \n"), " | ")
		last := cells[len(cells)-1]
		if !strings.HasPrefix(line, "|") || last == "Written since" || last == "---" {
			continue
		}

		format := cells[0]
		current := cells[2]
		version := ""
		for entry := range strings.SplitSeq(last, "; ") {
			match := versionAndCommit.FindStringSubmatch(entry)
			if match == nil {
				t.Errorf("%s: %q is neither COMMIT nor VERSION: COMMIT", format, entry)
				continue
			}

			version = match[1]
			if version == "" {
				version = current
			}
			entries = append(entries, writtenSince{format, version, match[2]})
		}

		if version != current {
			t.Errorf("%s: the version is %s, but the last commit is that of version %s", format, current, version)
		}
	}

	return entries
}

func TestCommitsOfCompatibilityBeganTheirFormats(t *testing.T) {
	entries := entriesOf(t, compatibilityPage(t))
	if len(entries) < len(markers) {
		t.Fatalf("the page has only these entries: %v", entries)
	}

	for _, e := range entries {
		m, isOwn := markerOf(e.format)
		m.pattern = strings.ReplaceAll(m.pattern, "#", e.version)

		switch {
		case !slices.Contains(releasedCommits, e.commit):
			if !m.isAddedBy(t, e.commit) {
				t.Errorf("%s: %s did not begin version %s, because it adds no line like %s to %s; "+
					"name another commit, or give the format a marker",
					e.format, e.commit, e.version, m.pattern, m.path)
			}
		case isOwn && !m.isIn(e.commit):
			t.Errorf("%s: %s does not have version %s", e.format, e.commit, e.version)
		}
	}
}

func (m marker) isIn(commit string) bool {
	return exec.Command("git", "grep", "-qE", m.pattern, commit, "--", ":(top)"+m.path).Run() == nil
}

// isAddedBy reports whether a commit adds more lines with the marker than it removes, so that a move does not count.
func (m marker) isAddedBy(t *testing.T, commit string) bool {
	diff, err := exec.Command("git", "diff", "--no-ext-diff", "--no-color", "-U0", commit+"^", commit, "--",
		":(top)"+m.path, ":(top,exclude)*_test.go").Output()
	if err != nil {
		t.Fatalf("git diff of %s: %v", commit, err)
	}

	// Some diffs have megabytes, which grep searches much faster than a test under the race detector.
	count := func(sign string) int {
		grep := exec.Command("grep", "-E", "^["+sign+"].*"+m.pattern)
		grep.Stdin = bytes.NewReader(diff)
		lines, _ := grep.Output() // it fails if no line matches

		return bytes.Count(lines, []byte("\n"))
	}

	return count("+") > count("-")
}

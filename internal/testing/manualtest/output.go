package manualtest

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// cut marks omitted output: any number of lines if it stands alone, and any text within a line.
const cut = "…"

// varyingValues match what differs from one run to the next. A value that a page shows stands for any other value of
// its kind. An earlier pattern wins over a later one.
var varyingValues = []string{
	`\b\d{4}-\d\d-\d\d(?:T[\d:.]+(?:Z|[+-]\d\d:\d\d))?`, // a date
	`\b\d\d:\d\d(?::\d\d(?:\.\d+)?)?\b`,                 // a time of day
	`\b(?:10|172|192)(?:\.\d+){3}\b`,                    // the address of a container
	`\b:\d{4,5}\b`,                                      // a port
	`\b(?:\d+(?:[.,]\d+)?(?:ms|s|m|h|d))+\b`,            // a duration
	`\b\d+\.\d+ s\b`,                                    // the duration of a save
	`\b[0-9a-f]{7,}\b`,                                  // an ID
}

var (
	varyingValue = regexp.MustCompile("(" + strings.Join(varyingValues, ")|(") + ")")
	resultRow    = regexp.MustCompile(`^[✔✘] `)
	markedRow    = regexp.MustCompile(`^[✔✘!-] `)

	// occasionalLine matches the row of an image that was not in the engine's cache, and the notice of a slow stop.
	occasionalLine = regexp.MustCompile(`(?m)^( *✔ image +(built|construite) |` +
		`waiting for .* to stop; it will be killed after |en attente de l'arrêt de ).*$`)

	// buildProgress matches what a pipe gets of a build: its first line, the indented steps, and its last line.
	// The lines of parallel builds are mixed.
	buildProgress = regexp.MustCompile(`(?m)^(building|construction de) .*\n((  |building |built |construction de ).*\n)*` +
		`(built .* in|construction de .* terminée en) [\d.,]+.s\n`)
)

// CheckOutput checks that shown is the whole output, line for line, except for cuts and varying values. Empty lines and
// the number of spaces do not count. Consecutive rows that begin with ✔ may come in any order, because services start
// in parallel. The page may omit the progress that only a pipe keeps.
func CheckOutput(output, shown string) error {
	output = occasionalLine.ReplaceAllString(output, "")
	shown = occasionalLine.ReplaceAllString(shown, "")

	if compare(output, shown) == nil {
		return nil
	}

	return compare(buildProgress.ReplaceAllString(output, ""), shown)
}

func compare(output, shown string) error {
	c := comparison{printed: contentLines(output), shown: contentLines(shown), failed: map[position]bool{}}
	for _, line := range c.shown {
		c.patterns = append(c.patterns, linePattern(line))
	}

	if c.matchesFrom(position{}) {
		return nil
	}

	return fmt.Errorf("%s. The whole output is:\n%s", c.describeMismatch(), output)
}

// position is a pair of line indexes.
type position struct{ shown, printed int }

// comparison is the search for a way to match the shown lines with the printed ones.
type comparison struct {
	shown    []string
	patterns []*regexp.Regexp // one for each shown line
	printed  []string
	failed   map[position]bool
	furthest position // the first visit of the last shown line that was reached
}

// matchesFrom reports whether the remaining shown lines match all remaining printed lines.
func (c *comparison) matchesFrom(at position) bool {
	if c.failed[at] {
		return false
	}

	if at.shown > c.furthest.shown {
		c.furthest = at
	}

	if at == (position{len(c.shown), len(c.printed)}) || slices.ContainsFunc(c.successors(at), c.matchesFrom) {
		return true
	}

	c.failed[at] = true
	return false
}

// successors returns the positions from which the comparison can continue after one step.
func (c *comparison) successors(at position) []position {
	var next []position
	hasShown := at.shown < len(c.shown)
	hasPrinted := at.printed < len(c.printed)
	isCut := hasShown && c.shown[at.shown] == cut

	if isCut {
		next = append(next, position{at.shown + 1, at.printed})
	} else if hasShown {
		if end, matches := c.matchGroup(at); matches {
			next = append(next, end)
		}
	}

	if hasPrinted && (isCut || c.isProgress(at)) {
		next = append(next, position{at.shown, at.printed + 1})
	}

	return next
}

// isProgress reports whether the printed line comes before the next row of a rollout. A slow rollout tells a pipe there
// what it is waiting for; a terminal erases those lines.
func (c *comparison) isProgress(at position) bool {
	awaitsRow := at.shown > 0 && at.shown < len(c.shown) && resultRow.MatchString(c.shown[at.shown])

	return awaitsRow && !markedRow.MatchString(c.printed[at.printed])
}

// groupSize returns how many shown lines, from the given one on, may be printed in any order.
func (c *comparison) groupSize(first int) int {
	n := 0
	for first+n < len(c.shown) && strings.HasPrefix(c.shown[first+n], "✔") {
		n++
	}

	return max(n, 1)
}

// matchGroup matches the next group of shown lines, and returns the position after it.
func (c *comparison) matchGroup(at position) (end position, matches bool) {
	size := c.groupSize(at.shown)
	missing := slices.Clone(c.patterns[at.shown : at.shown+size])

	for printed := at.printed; printed < len(c.printed); printed++ {
		line := c.printed[printed]

		i := slices.IndexFunc(missing, func(pattern *regexp.Regexp) bool { return pattern.MatchString(line) })
		if i >= 0 {
			missing = slices.Delete(missing, i, i+1)
		} else if len(missing) == size || markedRow.MatchString(line) {
			break
		}

		if len(missing) == 0 {
			return position{at.shown + size, printed + 1}, true
		}
	}

	return at, false
}

// describeMismatch names the line at which a failed comparison got stuck.
func (c *comparison) describeMismatch() string {
	at := c.furthest
	if at.shown == len(c.shown) {
		return fmt.Sprintf("the page omits %q without a %s", c.printed[at.printed], cut)
	}

	group := c.shown[at.shown : at.shown+c.groupSize(at.shown)]
	return fmt.Sprintf("the output lacks %q at its place", strings.Join(group, "\n"))
}

// linePattern returns the pattern of the printed lines that a shown line stands for.
func linePattern(line string) *regexp.Regexp {
	quote := func(text string) string { return strings.ReplaceAll(regexp.QuoteMeta(text), cut, ".*") }

	var pattern strings.Builder
	done := 0
	for _, found := range varyingValue.FindAllStringSubmatchIndex(line, -1) {
		kind := slices.IndexFunc(found[2:], func(index int) bool { return index >= 0 }) / 2
		pattern.WriteString(quote(line[done:found[0]]))
		pattern.WriteString(varyingValues[kind])
		done = found[1]
	}

	return regexp.MustCompile("^" + pattern.String() + quote(line[done:]) + "$")
}

// contentLines returns the lines of a text that are not empty, with single spaces between their words.
func contentLines(text string) []string {
	var lines []string
	for line := range strings.Lines(text) {
		if words := strings.Fields(line); len(words) > 0 {
			lines = append(lines, strings.Join(words, " "))
		}
	}

	return lines
}

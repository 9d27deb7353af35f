package rule

import (
	"errors"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/scalar"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

// The keys of the parts of kind ScaleLine.
const (
	KeyScale   = "scale"
	KeyMinimum = "at least"
	KeyShrink  = "shrink after"
)

// logicalLines returns the lines between two offsets that are not empty, without blanks and comments at their ends.
// A line that begins with an inner keyword continues the one before it.
func (p *parser) logicalLines(from, to int) (lines []source.Span) {
	for at := p.skipBlanks(from); at < to; {
		s := p.trim(at, min(to, p.restOfLine(at).End))
		first := strings.ToLower(p.wordText(p.nextWord(at)))
		if len(lines) > 0 && slices.Contains([]string{"between", "to", "from", "on", "in"}, first) {
			lines[len(lines)-1].End = s.End
		} else {
			lines = append(lines, s)
		}
		at = p.skipBlanks(s.End)
	}

	return lines
}

// isScaleRule reports whether a line after an offset, and before any word "when", begins with "scale" or a misspelling
// of it.
func (p *parser) isScaleRule(from int) bool {
	to := len(p.withoutComments)
	if when, ok := p.findWord("when", from); ok {
		to = when.Start
	}

	for _, s := range p.logicalLines(from, to) {
		if scaleLineKey(p.wordText(p.nextWord(s.Start))) == KeyScale {
			return true
		}
	}

	return false
}

// scaleLineKey returns the kind of line that a first word probably begins, or "" if there is none.
func scaleLineKey(first string) string {
	first = strings.ToLower(first)
	switch {
	case first == "at":
		return KeyMinimum
	case first == "scale" || first == "autoscale" || closestWord(first, "scale") != "":
		return KeyScale
	case first == "shrink" || closestWord(first, "shrink") != "":
		return KeyShrink
	}

	return ""
}

// parseBareScaleRule parses a scale rule without the words "rule" and "end". Such a rule gets the name of its file.
func (p *parser) parseBareScaleRule(from int) {
	base := path.Base(p.Name)
	p.Rule.Name.Text = sanitizeName(strings.TrimSuffix(base, path.Ext(base)))
	p.Header = p.nextWord(from)
	p.parseScaleLines(from, len(p.withoutComments))
}

// parseNamedScaleRule parses a scale rule after its name.
func (p *parser) parseNamedScaleRule(from int) {
	end, ok := p.findEnd(from)
	if !ok {
		p.parseScaleLines(from, len(p.withoutComments))

		if p.Loadable() {
			last := p.lastWord()
			l := p.newLineReader(last, diag.XRuleScaleLine)
			w := Word{p.textWithoutComments(last), last}
			l.fail(w, diag.Say(`"end" must follow, because the file begins with "rule"`), "")
		}

		return
	}

	p.parseScaleLines(from, end.Start)
	p.paint(end, syntax.ClassKeyword)
	p.addPart(KeywordEnd, end, "end")
	p.reportTrailingText(end.End)
}

// parseScaleLines parses the lines of a scale rule, in any order.
func (p *parser) parseScaleLines(from, to int) {
	p.Rule.Scale = &Scale{}

	seen := map[string]bool{}
	var minimums []*lineReader
	for _, s := range p.logicalLines(from, to) {
		l := p.newLineReader(s, diag.XRuleScaleLine)
		first := l.peek(0)
		whole := Word{p.textWithoutComments(s), s}
		key := scaleLineKey(first)
		switch {
		case first == "when" || first == "then":
			l.fail(whole, diag.Say("a scale rule has no events or commands; write those in another file"), "")
			return
		case key == "" || (key == KeyMinimum && l.peek(1) == "most"):
			l.fail(whole, diag.Say(`expected "scale", "at least" or "shrink after", not "%s"`, whole.Text), "")
		case key == KeyMinimum:
			minimums = append(minimums, l)
			continue
		case seen[key]:
			l.fail(whole, diag.Say(`a file has one line "%s"; another component needs its own file`, key), "")
		case key == KeyScale:
			l.readScaleLine()
		default:
			l.readShrinkLine()
		}

		seen[key] = true
		l.addScalePart(key, s)
	}

	for _, l := range minimums { // they are compared with the maximum
		s := source.Span{Start: l.remaining[0].Span.Start, End: l.remaining[len(l.remaining)-1].Span.End}
		l.readMinimumLine()
		l.addScalePart(KeyMinimum, s)
	}

	if !seen[KeyScale] && p.Loadable() { // the line is after the word end
		p.reportSyntaxError(p.Header)
	}
}

// addScalePart ends a line of a scale rule, and adds its part.
func (l *lineReader) addScalePart(key string, s source.Span) {
	l.finishLine()
	l.addPart(ScaleLine, s, strings.Join(l.formatted, " "))
	l.parts[len(l.parts)-1].Key = key
}

// readScaleLine reads: scale COMPONENT between MIN and MAX to keep QUANTITY at TARGET.
func (l *lineReader) readScaleLine() {
	s := l.Rule.Scale
	l.example = "scale Web between 2 and 6 to keep sessions at 150"
	l.expect("scale", "autoscale")

	if l.peek(0) == "between" && l.peek(1) != "between" {
		l.fail(l.remaining[0], diag.Say(`the component is missing before "%s"`, l.remaining[0].Text), "")
	}

	s.Component = l.readName(l.wordsBefore("between"), syntax.ClassType)
	l.readBounds()
	l.expect("to", "and")
	l.expect("keep", "hold", "maintain")

	if l.peek(0) == "at" && l.peek(1) != "at" {
		l.fail(l.remaining[0],
			diag.Say(`the name of the measured value is missing before "%s"`, l.remaining[0].Text), "")
	}

	if l.peek(2) == "at" && slices.Contains([]string{"mean", "average", "the"}, l.peek(0)) {
		name := l.remaining[1].Text
		w := l.take(2, syntax.ClassBad)
		l.fail(w, diag.Say(`expected "%s", not "%s"`, name, w.Text), name)
	}

	s.Quantity = l.readName(1, syntax.ClassVariable)
	l.Readings = append(l.Readings, Reading{s.Quantity, s.Component})
	l.expect("at", "to", "near", "around", "below", "under", "<", "<=", "=", "==")

	s.Target = l.readNumber()
	if s.Target <= 0 {
		l.fail(l.last,
			diag.Say("the target must be above 0, not %s, because the load is divided by it", l.last.Text), "")
	}
}

// anyRangePattern matches the usual ways to write a range, both the valid one and invalid ones.
var anyRangePattern = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^(?:between |from )?(\d+) ?(?:and|to|-|–|\.\.|,) ?(\d+)$`)
})

// readBounds reads: between MIN and MAX.
func (l *lineReader) readBounds() {
	for n := 1; n <= min(4, len(l.remaining)); n++ {
		if m := anyRangePattern().FindStringSubmatch(strings.ToLower(strings.Join(wordTexts(l.remaining[:n]),
			" "))); m != nil {
			if right := "between " + m[1] + " and " + m[2]; m[0] != right && l.peek(n) != "and" {
				w := l.take(n, syntax.ClassBad)
				l.fail(w, diag.Say(`expected "%s", not "%s"`, right, w.Text), right)
			}
		}
	}

	l.expect("between")

	minimum := l.readCount()
	first := l.last
	if minimum == 0 {
		l.fail(first, diag.Say("the minimum must be 1 or more, because nothing measures the load of no instance"), "1")
	}

	l.expect("and")

	maximum := l.readCount()
	both := source.Span{Start: first.Span.Start, End: l.last.Span.End}
	if minimum > maximum {
		l.fail(Word{l.textWithoutComments(both), both},
			diag.Say("the minimum %s is above the maximum %s", first.Text, l.last.Text),
			l.last.Text+" and "+first.Text)
	}

	if !l.failed {
		l.Rule.Scale.Min = minimum
		l.Rule.Scale.Max = maximum
		l.Bounds = both
	}
}

// readShrinkLine reads: shrink after DURATION.
func (l *lineReader) readShrinkLine() {
	l.example = "shrink after 10m"
	l.expect("shrink")
	l.expect("after", "in")

	w := l.take(len(l.remaining), syntax.ClassValue)
	d, err := scalar.Duration(w.Text)
	if invalid := (*scalar.Error)(nil); errors.As(err, &invalid) && invalid.Cause == scalar.NoUnit {
		l.fail(w, diag.Say(`"%s" needs a unit, such as s, m or h`, w.Text), "")
	} else if err != nil || d == 0 {
		l.fail(w, diag.Say(`expected a duration above 0, such as 90s or 10m, not "%s"`, w.Text), "")
	}

	l.Rule.Scale.ShrinkAfter = d
}

// readMinimumLine reads: at least COUNT from TIME to TIME [on DAYS] [in ZONE].
func (l *lineReader) readMinimumLine() {
	s := l.Rule.Scale
	l.example = "at least 4 from 08:00 to 18:00 on Mon-Fri in Europe/Paris"
	l.expect("at")
	l.expect("least")

	m := Minimum{Count: l.readCount(), Days: [7]bool{true, true, true, true, true, true, true}}
	count := l.last
	switch {
	case s.Max > 0 && m.Count > s.Max:
		l.fail(count, diag.Say("the minimum %s is above the maximum %s", count.Text, strconv.Itoa(s.Max)), "")
	case m.Count < s.Min:
		l.fail(count, diag.Say("%s is below %s, the minimum at all times; this line can only raise it", count.Text,
			strconv.Itoa(s.Min)), "")
	case l.wordsBefore("from") == 1: // the component, as in the limits of other rules
		w := l.take(2, syntax.ClassBad)
		l.fail(w, diag.Say(`expected "%s", not "%s"`, "from", w.Text), "from")
	}

	l.expect("from", "between")

	if from, to, _ := strings.Cut(l.peek(0), "-"); timeOfDayPattern().MatchString(from) &&
		timeOfDayPattern().MatchString(to) {
		l.fail(l.remaining[0], diag.Say(`expected "%s", not "%s"`, from+" to "+to, l.remaining[0].Text), from+" to "+to)
	}

	m.From = l.readTimeOfDay()
	if m.From == minutesPerDay {
		l.fail(l.last, diag.Say(`expected "%s", not "%s"`, "00:00", l.last.Text), "")
	}

	l.expect("to", "and", "until", "till", "-")
	m.To = l.readTimeOfDay() % minutesPerDay

	if l.accept("on") {
		m.Days = l.readDays()
	}
	if l.accept("in") {
		m.Zone = l.readZone()
	}
	if l.finishLine() {
		s.Minimums = append(s.Minimums, m)
	}
}

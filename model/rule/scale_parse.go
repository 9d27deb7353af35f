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

// lines returns the lines between two offsets that are not empty, without blanks and comments at their ends.
// A line that begins with an inner keyword continues the one before it.
func (p *parser) lines(from, to int) (lines []source.Span) {
	for at := p.skip(from); at < to; {
		s := p.trim(at, min(to, p.restOfLine(at).End))
		first := strings.ToLower(p.said(p.word(at)))
		if len(lines) > 0 && slices.Contains([]string{"between", "to", "from", "on", "in"}, first) {
			lines[len(lines)-1].End = s.End
		} else {
			lines = append(lines, s)
		}
		at = p.skip(s.End)
	}

	return lines
}

// isScaleRule reports whether a line after an offset, and before any word "when", begins with "scale" or a misspelling
// of it.
func (p *parser) scales(from int) bool {
	to := len(p.bare)
	if when, ok := p.find("when", from); ok {
		to = when.Start
	}

	for _, s := range p.lines(from, to) {
		if keyOf(p.said(p.word(s.Start))) == KeyScale {
			return true
		}
	}

	return false
}

// keyOf returns the kind of line that a first word probably begins; "" if there is none.
func keyOf(first string) string {
	first = strings.ToLower(first)
	switch {
	case first == "at":
		return KeyMinimum
	case first == "scale" || first == "autoscale" || similar(first, "scale") != "":
		return KeyScale
	case first == "shrink" || similar(first, "shrink") != "":
		return KeyShrink
	}

	return ""
}

// parseBareScaleRule parses a scale rule without the words "rule" and "end". Such a rule gets the name of its file.
func (p *parser) bareScale(from int) {
	base := path.Base(p.Name)
	p.Rule.Name.Text = valid(strings.TrimSuffix(base, path.Ext(base)))
	p.Header = p.word(from)
	p.scale(from, len(p.bare))
}

// namedScale parses a scale rule after its name.
func (p *parser) namedScale(from int) {
	end, ok := p.end(from)
	if !ok {
		p.scale(from, len(p.bare))

		if p.Loadable() {
			last := p.lastWord()
			l := p.line(last, diag.XRuleScaleLine)
			w := Word{p.plain(last), last}
			l.fail(w, diag.Say(`"end" must follow, because the file begins with "rule"`), "")
		}

		return
	}

	p.scale(from, end.Start)
	p.paint(end, syntax.ClassKeyword)
	p.part(KeywordEnd, end, "end")
	p.after(end.End)
}

// scale parses the lines of a scale rule, in any order.
func (p *parser) scale(from, to int) {
	p.Rule.Scale = &Scale{}

	seen := map[string]bool{}
	var minimums []*line
	for _, s := range p.lines(from, to) {
		l := p.line(s, diag.XRuleScaleLine)
		first := l.peek(0)
		whole := Word{p.plain(s), s}
		key := keyOf(first)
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
			l.scaleLine()
		default:
			l.shrinkLine()
		}

		seen[key] = true
		l.record(key, s)
	}

	for _, l := range minimums { // they are compared with the maximum
		s := source.Span{Start: l.left[0].Span.Start, End: l.left[len(l.left)-1].Span.End}
		l.minimumLine()
		l.record(KeyMinimum, s)
	}

	if !seen[KeyScale] && p.Loadable() { // the line is after the word end
		p.broken(p.Header)
	}
}

// record ends a line of a scale rule, and adds its part.
func (l *line) record(key string, s source.Span) {
	l.done()
	l.part(ScaleLine, s, strings.Join(l.formatted, " "))
	l.parts[len(l.parts)-1].Key = key
}

// scaleLine reads: scale COMPONENT between MIN and MAX to keep QUANTITY at TARGET.
func (l *line) scaleLine() {
	s := l.Rule.Scale
	l.form = "scale Web between 2 and 6 to keep sessions at 150"
	l.expect("scale", "autoscale")

	if l.peek(0) == "between" && l.peek(1) != "between" {
		l.fail(l.left[0], diag.Say(`the component is missing before "%s"`, l.left[0].Text), "")
	}

	s.Component = l.name(l.until("between"), syntax.ClassType)
	l.bounds()
	l.expect("to", "and")
	l.expect("keep", "hold", "maintain")

	if l.peek(0) == "at" && l.peek(1) != "at" {
		l.fail(l.left[0], diag.Say(`the name of the measured value is missing before "%s"`, l.left[0].Text), "")
	}

	if l.peek(2) == "at" && slices.Contains([]string{"mean", "average", "the"}, l.peek(0)) {
		name := l.left[1].Text
		w := l.take(2, syntax.ClassBad)
		l.fail(w, diag.Say(`expected "%s", not "%s"`, name, w.Text), name)
	}

	s.Quantity = l.name(1, syntax.ClassVariable)
	l.Readings = append(l.Readings, Reading{s.Quantity, s.Component})
	l.expect("at", "to", "near", "around", "below", "under", "<", "<=", "=", "==")

	s.Target = l.number()
	if s.Target <= 0 {
		l.fail(l.last,
			diag.Say("the target must be above 0, not %s, because the load is divided by it", l.last.Text), "")
	}
}

// anyRangePattern matches the usual ways to write a range, both the valid one and invalid ones.
var otherRange = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^(?:between |from )?(\d+) ?(?:and|to|-|–|\.\.|,) ?(\d+)$`)
})

// bounds reads: between MIN and MAX.
func (l *line) bounds() {
	for n := 1; n <= min(4, len(l.left)); n++ {
		if m := otherRange().FindStringSubmatch(strings.ToLower(strings.Join(texts(l.left[:n]), " "))); m != nil {
			if right := "between " + m[1] + " and " + m[2]; m[0] != right && l.peek(n) != "and" {
				w := l.take(n, syntax.ClassBad)
				l.fail(w, diag.Say(`expected "%s", not "%s"`, right, w.Text), right)
			}
		}
	}

	l.expect("between")

	minimum := l.count()
	first := l.last
	if minimum == 0 {
		l.fail(first, diag.Say("the minimum must be 1 or more, because nothing measures the load of no instance"), "1")
	}

	l.expect("and")

	maximum := l.count()
	both := source.Span{Start: first.Span.Start, End: l.last.Span.End}
	if minimum > maximum {
		l.fail(Word{l.plain(both), both}, diag.Say("the minimum %s is above the maximum %s", first.Text, l.last.Text),
			l.last.Text+" and "+first.Text)
	}

	if !l.failed {
		l.Rule.Scale.Min = minimum
		l.Rule.Scale.Max = maximum
		l.Bounds = both
	}
}

// shrinkLine reads: shrink after DURATION.
func (l *line) shrinkLine() {
	l.form = "shrink after 10m"
	l.expect("shrink")
	l.expect("after", "in")

	w := l.take(len(l.left), syntax.ClassValue)
	d, err := scalar.Duration(w.Text)
	if invalid := (*scalar.Error)(nil); errors.As(err, &invalid) && invalid.Cause == scalar.NoUnit {
		l.fail(w, diag.Say(`"%s" needs a unit, such as s, m or h`, w.Text), "")
	} else if err != nil || d == 0 {
		l.fail(w, diag.Say(`expected a duration above 0, such as 90s or 10m, not "%s"`, w.Text), "")
	}

	l.Rule.Scale.ShrinkAfter = d
}

// minimumLine reads: at least COUNT from TIME to TIME [on DAYS] [in ZONE].
func (l *line) minimumLine() {
	s := l.Rule.Scale
	l.form = "at least 4 from 08:00 to 18:00 on Mon-Fri in Europe/Paris"
	l.expect("at")
	l.expect("least")

	m := Minimum{Count: l.count(), Days: [7]bool{true, true, true, true, true, true, true}}
	count := l.last
	switch {
	case s.Max > 0 && m.Count > s.Max:
		l.fail(count, diag.Say("the minimum %s is above the maximum %s", count.Text, strconv.Itoa(s.Max)), "")
	case m.Count < s.Min:
		l.fail(count, diag.Say("%s is below %s, the minimum at all times; this line can only raise it", count.Text,
			strconv.Itoa(s.Min)), "")
	case l.until("from") == 1: // the component, as in the limits of other rules
		w := l.take(2, syntax.ClassBad)
		l.fail(w, diag.Say(`expected "%s", not "%s"`, "from", w.Text), "from")
	}

	l.expect("from", "between")

	if from, to, _ := strings.Cut(l.peek(0), "-"); anyClock().MatchString(from) && anyClock().MatchString(to) {
		l.fail(l.left[0], diag.Say(`expected "%s", not "%s"`, from+" to "+to, l.left[0].Text), from+" to "+to)
	}

	m.From = l.clock()
	if m.From == minutesPerDay {
		l.fail(l.last, diag.Say(`expected "%s", not "%s"`, "00:00", l.last.Text), "")
	}

	l.expect("to", "and", "until", "till", "-")
	m.To = l.clock() % minutesPerDay

	if l.accept("on") {
		m.Days = l.days()
	}
	if l.accept("in") {
		m.Zone = l.zone()
	}
	if l.done() {
		s.Minimums = append(s.Minimums, m)
	}
}

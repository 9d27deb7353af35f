package rollout

import (
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/scalar"
	"github.com/roboconf/workbench/model/source"
)

// Expected describes the words that can come at a position in a line.
type Expected struct {
	Keywords []string
	// Role is the role of an expected word that is not a keyword, or Unread if there is none.
	Role Role
}

// Next returns what can follow the start of a line, and the line as far as it is written.
func Next(start string) (Expected, Line) {
	p := parse(splitWords(start, 0))
	if p.next < len(p.Words) {
		return Expected{}, p.Line
	}
	return p.expected, p.Line
}

// parser reads one line. After a mistake its methods do nothing.
type parser struct {
	Statement
	// next is the index of the next word.
	next int
	// expected records what the parser has tried at the next word.
	expected Expected
	problem  diag.Problem
}

// parse reads the words of a line, and sets their roles.
func parse(words []Word) *parser {
	p := &parser{Statement: Statement{Words: words, Valid: true}}
	switch {
	case p.accept("at"):
		p.parseBound()
	case p.accept("never"):
		p.Subject = p.parseSubject()
		p.Kind = p.parseEither("with", NeverWith, "without", NeverWithout)
		p.Other = p.parseSubject()
	case p.accept("roll"):
		p.parseStrategyHead(Roll, "by")
		p.Amount = p.parseAmount(1, 1, 100)
	case p.accept("surge"):
		p.parseStrategyHead(Surge, "by")
		p.Amount = p.parseAmount(1, 1, 100)
	case p.accept("canary"):
		p.parseStrategyHead(Canary, "at")
		p.parseStages()
	case p.accept("watch"):
		p.parseStrategyHead(Watch, "for")
		p.parseDuration()
		p.parseUnlessEvent()
	case p.accept("blue-green"):
		p.Kind = BlueGreen
		p.Subject.Type = p.parseTypeName()
	default:
		p.fail(diag.Say("a line starts with at least, at most, never, roll, surge, canary, watch or blue-green"))
	}

	switch {
	case p.peek(0) == "":
	case len(p.expected.Keywords) > 0:
		p.fail(diag.Say(`expected "%s" or the end of the line`, p.expected.Keywords[0]))
	default:
		p.fail(diag.Say("expected the end of the line"))
	}

	return p
}

// peek returns the next word, or the word that is ahead positions after it. It returns "" at the end of the line and
// after a mistake.
func (p *parser) peek(ahead int) string {
	if !p.Valid || p.next+ahead >= len(p.Words) {
		return ""
	}
	return p.Words[p.next+ahead].Text
}

// take consumes and returns the next word, and gives it a role.
func (p *parser) take(role Role) string {
	word := p.peek(0)
	if word != "" {
		p.Words[p.next].Role = role
		p.expected = Expected{}
		p.next++
	}
	return word
}

// fail records a mistake at the next word, or at the last one if the line ends too early.
func (p *parser) fail(reason diag.Phrase) {
	if !p.Valid {
		return
	}

	p.Valid = false
	p.problem = diag.Problem{Code: diag.XRolloutLine, Reason: reason}
	if len(p.Words) > 0 {
		p.problem.Place = source.Place{Span: p.Words[min(p.next, len(p.Words)-1)].Span}
	}
}

// expectRole records that a word of a role comes next.
func (p *parser) expectRole(role Role) {
	if p.Valid {
		p.expected.Role = role
	}
}

// accept reads a keyword, in any letter case, if it comes next.
func (p *parser) accept(keyword string) bool {
	found := strings.ToLower(p.peek(0)) == keyword
	if found {
		p.take(Keyword)
	} else if p.Valid {
		p.expected.Keywords = append(p.expected.Keywords, keyword)
	}
	return found
}

// parseEither consumes the keyword a or b, and returns the matching kind. Any other word is a mistake.
func (p *parser) parseEither(a string, ifA Kind, b string, ifB Kind) Kind {
	switch {
	case p.accept(a):
		return ifA
	case p.accept(b):
		return ifB
	}

	p.fail(diag.Say(`expected "%s" or "%s"`, a, b))
	return 0
}

// parseBound parses the rest of a line "at least N T" or "at most N T".
func (p *parser) parseBound() {
	maxPercent := 100
	p.Kind = p.parseEither("least", AtLeast, "most", AtMost)
	if p.Kind == AtMost {
		maxPercent = 200 // a surge can double the instances
	}

	p.Amount = p.parseAmount(0, 0, maxPercent)
	p.Subject.Type = p.parseTypeName()
}

// parseStrategyHead parses the type of a strategy and the keyword that follows it.
func (p *parser) parseStrategyHead(kind Kind, keyword string) {
	p.Kind = kind
	p.Subject.Type = p.parseTypeName()
	if !p.accept(keyword) {
		p.fail(diag.Say(`expected "%s"`, keyword))
	}
}

// isAge reports whether the next word is the keyword old or new. The word after it distinguishes these keywords from
// types with the same names.
func (p *parser) isAge() bool {
	age := Age(strings.ToLower(p.peek(0)))
	if age != Old && age != New {
		return false
	}

	if p.peek(1) == "" {
		return string(age) == p.peek(0)
	}

	return !slices.Contains([]string{"with", "without", "by", "at", "for"}, strings.ToLower(p.peek(1)))
}

func (p *parser) parseSubject() (s Subject) {
	if p.isAge() {
		s.Age = Age(strings.ToLower(p.take(Keyword)))
	} else if p.Valid {
		p.expected.Keywords = []string{string(Old), string(New)}
	}
	s.Type = p.parseTypeName()
	return s
}

func (p *parser) parseTypeName() string {
	p.expectRole(TypeName)

	switch {
	case !model.IsTypeName(p.peek(0)):
		p.fail(diag.Say("expected the name of a component or a facet"))
	case p.isAge() && p.peek(1) != "":
		p.fail(diag.Say(`"old" and "new" can only follow "never", "with" or "without"`))
	}

	return p.take(TypeName)
}

// parseAmount parses a number or a percentage, and checks its range.
func (p *parser) parseAmount(minNumber, minPercent, maxPercent int) Amount {
	p.expectRole(Number)

	n, err := strconv.Atoi(p.peek(0)) // n is the largest integer after an overflow
	a := Amount{N: n, Percent: p.peek(1) == "%"}
	switch {
	case err != nil && n == 0, hasDecimalComma(p.Words[p.next:min(p.next+4, len(p.Words))]):
		p.fail(diag.Say("expected a whole number or a percentage, such as 2 or 25%%"))
	case a.Percent && (n < minPercent || n > maxPercent):
		p.fail(diag.Say("the percentage must be from %s to %s", strconv.Itoa(minPercent), strconv.Itoa(maxPercent)))
	case !a.Percent && (n < minNumber || n > MaxNumber):
		p.fail(diag.Say("the number must be from %s to %s", strconv.Itoa(minNumber), strconv.Itoa(MaxNumber)))
	}

	p.take(Number)

	if a.Percent {
		p.take(Number)
	}

	return a
}

// hasDecimalComma reports whether words have a text such as 2,5%, which must not be read as two stages.
func hasDecimalComma(words []Word) bool {
	for w := words; len(w) >= 4; w = w[1:] {
		if w[0].Text != "%" && w[1].Text == "," && w[3].Text == "%" && w[0].Span.End+1 == w[2].Span.Start {
			return true
		}
	}
	return false
}

// parseStages parses a list of increasing stages. Numbers cannot be compared with percentages, except with 100%.
func (p *parser) parseStages() {
	for more := true; more; more = p.accept(",") {
		if len(p.Stages) == MaxStages {
			p.fail(diag.Say("a canary can have at most %s stages", strconv.Itoa(MaxStages)))
		}

		first := p.next
		a := p.parseAmount(1, 0, 100)
		for _, before := range slices.Backward(p.Stages) {
			if p.Valid &&
				((before.Percent == a.Percent && before.N >= a.N) || before == Amount{100, true} || a.N == 0) {
				p.next = first
				p.fail(diag.Say("stages must rise, but %s comes after %s", a.String(), before.String()))
			}
		}

		p.Stages = append(p.Stages, a)
	}
}

func (p *parser) parseDuration() {
	p.expectRole(Time)
	d, n := scalar.Leading(wordTexts(p.Words[p.next:]))
	switch {
	case n == 0:
		p.fail(diag.Say("expected a duration with a unit, such as 30s or 2m"))
	case d < MinWatch || d > MaxWatch:
		p.fail(diag.Say("the duration must be from 1 second to 7 days"))
	}

	for p.For = d; n > 0; n-- {
		p.take(Time)
	}
}

// parseUnlessEvent parses an optional "unless EVENT".
func (p *parser) parseUnlessEvent() {
	if !p.accept("unless") {
		return
	}

	p.expectRole(EventName)

	if word := p.peek(0); word == "" || word[0] == '@' || strings.ContainsAny(word, `,%;"'`) {
		p.fail(diag.Say("expected the event of a probe"))
	}

	p.Event = p.take(EventName)

	if slices.Contains([]string{",", "or", "and"}, p.peek(0)) {
		p.fail(diag.Say("each event needs a line of its own"))
	}
}

func wordTexts(words []Word) []string {
	list := make([]string, len(words))
	for k, w := range words {
		list[k] = w.Text
	}
	return list
}

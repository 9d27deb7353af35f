// Package profiletext parses the lines of .roboconf/profile.
package profiletext

import (
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/scalar"
	"github.com/roboconf/workbench/model/textfile"
)

// Longest is the maximum duration in a profile.
const Longest = 24 * time.Hour

// These are the possible second words of a line: the operations of a recipe, and the actions of a target on a machine.
var (
	operations = []string{"initialize", "deploy", "start", "update", "stop", "undeploy", "*"}
	acts       = []string{"create", "configure", "boot", "terminate", "query"}
)

// Latency is the second word of the line about the network.
const Latency = "latency"

// Rule has the fields of profile.Rule.
type Rule struct {
	Min, Max time.Duration
	Rate     float64
	First    int
	Exit     int
	Message  string
}

// Line is a valid line of a profile.
type Line struct {
	Subject string
	What    string // an operation, *, a machine action, or Latency
	Rule    Rule
}

// Mistake is the first mistake of a line.
type Mistake struct {
	Line, Column int // from 1; the column counts characters
	Reason       diag.Phrase
}

// Parse returns the valid lines of a text, and a mistake for each other line. docs/guides/simulation.md describes the
// format.
func Parse(text string) (lines []Line, mistakes []Mistake) {
	number := 0
	for line := range strings.Lines(textfile.Plain(text)) {
		number++
		l := &liner{number: number, text: strings.TrimRight(line, "\r\n")}
		err := l.split()
		if err == nil && len(l.words) > 0 {
			var read Line
			read, err = l.read()
			if err == nil {
				lines = append(lines, read)
			}
		}

		if err != nil {
			mistakes = append(mistakes, *err)
		}
	}

	return lines, mistakes
}

// word is one word of a line. A quoted word may contain blanks.
type word struct {
	text   string
	at     int // byte offset
	quoted bool
}

// lineParser parses one line.
type liner struct {
	number int
	text   string
	words  []word
}

func (l *liner) read() (Line, *Mistake) {
	if len(l.words) < 3 {
		return Line{}, l.mistake(len(l.text),
			diag.Say(`a line is: what, operation, duration, as in "Tomcat start 20s..30s"`))
	}

	rule, err := l.rule(l.words[2:])
	if err == nil {
		err = l.checkWhat()
	}

	return Line{Subject: l.words[0].text, What: l.words[1].text, Rule: rule}, err
}

// checkOperation checks that the second word is valid for the subject in the first word.
func (l *liner) checkWhat() *Mistake {
	subject := l.words[0]
	name := l.words[1]
	switch {
	case subject.text == "network" && !subject.quoted:
		if name.text != Latency {
			return l.mistake(name.at, diag.Say("the network has only a latency"))
		}
	case slices.Contains(acts, name.text):
	case subject.text == "machine" && !subject.quoted:
		return l.mistake(name.at, diag.Say("the acts of a machine are %s", strings.Join(acts, ", ")))
	case !slices.Contains(operations, name.text):
		return l.mistake(name.at, diag.Say(
			"%s is not an operation: write initialize, deploy, start, update, stop, undeploy or *",
			strconv.Quote(name.text)))
	}

	return nil
}

// parseRule parses a duration or a range, followed by the failure options.
func (l *liner) rule(words []word) (Rule, *Mistake) {
	var r Rule
	var err *Mistake
	times, words := l.cutTimes(words)
	r.Min, r.Max, err = l.span(times)
	if err != nil {
		return r, err
	}

	for len(words) > 0 {
		rest, err := l.clause(words, &r)
		if err != nil {
			return r, err
		}
		words = rest
	}

	return r, nil
}

// cutDurationRange joins the longest duration or range at the start of words into one word, such as "1 min .. 2 min".
// If there is none, it takes the first word.
func (l *liner) cutTimes(words []word) (times word, rest []word) {
	for n := min(len(words), 2*scalar.MaxWords+1); n > 1; n-- {
		first := words[0]
		last := words[n-1]
		if first.quoted || last.quoted {
			continue
		}

		times = word{text: l.text[first.at : last.at+len(last.text)], at: first.at}
		if _, _, err := l.span(times); err == nil {
			return times, words[n:]
		}
	}

	return words[0], words[1:]
}

// parseOption parses one option into r, and returns the remaining words. An option is fails RATE%, fails first N, exit
// CODE, or "the message of the failure".
func (l *liner) clause(words []word, r *Rule) ([]word, *Mistake) {
	w := words[0]
	switch {
	case w.quoted:
		r.Message = w.text
		return words[1:], nil
	case w.text == "fails" && len(words) > 2 && words[1].text == "first":
		n, err := l.count(words[2], 1_000_000)
		r.First = n
		return words[3:], err
	case w.text == "fails" && len(words) > 1:
		rate, err := l.percent(words[1])
		r.Rate = rate
		return words[2:], err
	case w.text == "exit" && len(words) > 1:
		n, err := l.count(words[1], 255)
		r.Exit = n
		return words[2:], err
	}

	return nil, l.mistake(w.at, diag.Say(
		"after the duration, write fails 10%%, fails first 2, exit 3, or the message of the failure in quotes"))
}

// parseDurationRange parses a range such as 1s..4s. A single duration is both bounds.
func (l *liner) span(w word) (low, high time.Duration, err *Mistake) {
	from, to, ranged := strings.Cut(w.text, "..")
	low, err = l.duration(from, w.at)
	if err != nil || !ranged {
		return low, low, err
	}

	high, err = l.duration(to, w.at+len(from)+2)
	if err != nil {
		return 0, 0, err
	}
	if high < low {
		return 0, 0, l.mistake(w.at, diag.Say("the longer duration comes last"))
	}

	return low, high, nil
}

func (l *liner) duration(text string, at int) (time.Duration, *Mistake) {
	d, err := scalar.Duration(text)
	if err != nil || d > Longest {
		return 0, l.mistake(at,
			diag.Say("%s is not a duration: write 300ms, 2s, 1m30s or a range like 1s..4s, up to 24h",
				strconv.Quote(text)))
	}
	return d.Round(time.Millisecond), nil
}

// parsePercent parses a percentage, and returns it as a fraction from 0 to 1.
func (l *liner) percent(w word) (float64, *Mistake) {
	digits, ok := strings.CutSuffix(w.text, "%")
	rate, err := scalar.Number(digits)
	if !ok || err != nil || rate < 0 || rate > 100 {
		return 0, l.mistake(w.at,
			diag.Say("%s is not a rate: write 0%% to 100%%, with a decimal point", strconv.Quote(w.text)))
	}

	return rate / 100, nil
}

// parseCount parses a number from 1 to maximum, inclusive.
func (l *liner) count(w word, limit int) (int, *Mistake) {
	n, err := strconv.Atoi(w.text)
	if err != nil || n < 1 || n > limit {
		return 0, l.mistake(w.at, diag.Say("%s is not a number from 1 to %s",
			strconv.Quote(w.text), strconv.Itoa(limit)))
	}
	return n, nil
}

// splitWords splits the line into l.words. A # starts a comment.
func (l *liner) split() *Mistake {
	for i := 0; i < len(l.text); {
		switch c := l.text[i]; {
		case c == ' ' || c == '\t':
			i++
		case c == '#':
			return nil
		case c == '"':
			end := strings.IndexByte(l.text[i+1:], '"')
			if end < 0 {
				return l.mistake(i, diag.Say("this quote is not closed"))
			}
			l.words = append(l.words, word{l.text[i+1 : i+1+end], i, true})
			i += end + 2
		default:
			end := strings.IndexAny(l.text[i:], " \t#\"")
			if end < 0 {
				end = len(l.text) - i
			}
			l.words = append(l.words, word{l.text[i : i+end], i, false})
			i += end
		}
	}

	return nil
}

func (l *liner) mistake(at int, reason diag.Phrase) *Mistake {
	at = min(at, len(l.text))
	return &Mistake{Line: l.number, Column: utf8.RuneCountInString(l.text[:at]) + 1, Reason: reason}
}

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
	operations     = []string{"initialize", "deploy", "start", "update", "stop", "undeploy", "*"}
	machineActions = []string{"create", "configure", "boot", "terminate", "query"}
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

// Parse returns the valid lines of a text, and a mistake for each other line. docs/reference/simulator.md describes the
// format.
func Parse(text string) (lines []Line, mistakes []Mistake) {
	number := 0
	for line := range strings.Lines(textfile.Plain(text)) {
		number++
		p := &lineParser{lineNumber: number, text: strings.TrimRight(line, "\r\n")}
		err := p.splitWords()
		if err == nil && len(p.words) > 0 {
			var read Line
			read, err = p.parseLine()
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
	offset int // byte offset
	quoted bool
}

// lineParser parses one line.
type lineParser struct {
	lineNumber int
	text       string
	words      []word
}

func (p *lineParser) parseLine() (Line, *Mistake) {
	if len(p.words) < 3 {
		return Line{}, p.mistakeAt(len(p.text),
			diag.Say(`a line is: what, operation, duration, as in "Tomcat start 20s..30s"`))
	}

	rule, err := p.parseRule(p.words[2:])
	if err == nil {
		err = p.checkOperation()
	}

	return Line{Subject: p.words[0].text, What: p.words[1].text, Rule: rule}, err
}

// checkOperation checks that the second word is valid for the subject in the first word.
func (p *lineParser) checkOperation() *Mistake {
	subject := p.words[0]
	name := p.words[1]
	switch {
	case subject.text == "network" && !subject.quoted:
		if name.text != Latency {
			return p.mistakeAt(name.offset, diag.Say("the network has only a latency"))
		}
	case slices.Contains(machineActions, name.text):
	case subject.text == "machine" && !subject.quoted:
		return p.mistakeAt(name.offset, diag.Say("the acts of a machine are %s", strings.Join(machineActions, ", ")))
	case !slices.Contains(operations, name.text):
		return p.mistakeAt(name.offset, diag.Say(
			"%s is not an operation: write initialize, deploy, start, update, stop, undeploy or *",
			strconv.Quote(name.text)))
	}

	return nil
}

// parseRule parses a duration or a range, followed by the failure options.
func (p *lineParser) parseRule(words []word) (Rule, *Mistake) {
	var r Rule
	var err *Mistake
	times, words := p.cutDurationRange(words)
	r.Min, r.Max, err = p.parseDurationRange(times)
	if err != nil {
		return r, err
	}

	for len(words) > 0 {
		rest, err := p.parseOption(words, &r)
		if err != nil {
			return r, err
		}
		words = rest
	}

	return r, nil
}

// cutDurationRange joins the longest duration or range at the start of words into one word, such as "1 min .. 2 min".
// If there is none, it takes the first word.
func (p *lineParser) cutDurationRange(words []word) (times word, rest []word) {
	for n := min(len(words), 2*scalar.MaxWords+1); n > 1; n-- {
		first := words[0]
		last := words[n-1]
		if first.quoted || last.quoted {
			continue
		}

		times = word{text: p.text[first.offset : last.offset+len(last.text)], offset: first.offset}
		if _, _, err := p.parseDurationRange(times); err == nil {
			return times, words[n:]
		}
	}

	return words[0], words[1:]
}

// parseOption parses one option into r, and returns the remaining words. An option is fails RATE%, fails first N, exit
// CODE, or "the message of the failure".
func (p *lineParser) parseOption(words []word, r *Rule) ([]word, *Mistake) {
	w := words[0]
	switch {
	case w.quoted:
		r.Message = w.text
		return words[1:], nil
	case w.text == "fails" && len(words) > 2 && words[1].text == "first":
		n, err := p.parseCount(words[2], 1_000_000)
		r.First = n
		return words[3:], err
	case w.text == "fails" && len(words) > 1:
		rate, err := p.parsePercent(words[1])
		r.Rate = rate
		return words[2:], err
	case w.text == "exit" && len(words) > 1:
		n, err := p.parseCount(words[1], 255)
		r.Exit = n
		return words[2:], err
	}

	return nil, p.mistakeAt(w.offset, diag.Say(
		"after the duration, write fails 10%%, fails first 2, exit 3, or the message of the failure in quotes"))
}

// parseDurationRange parses a range such as 1s..4s. A single duration is both bounds.
func (p *lineParser) parseDurationRange(w word) (low, high time.Duration, err *Mistake) {
	from, to, ranged := strings.Cut(w.text, "..")
	low, err = p.parseDuration(from, w.offset)
	if err != nil || !ranged {
		return low, low, err
	}

	high, err = p.parseDuration(to, w.offset+len(from)+2)
	if err != nil {
		return 0, 0, err
	}
	if high < low {
		return 0, 0, p.mistakeAt(w.offset, diag.Say("the longer duration comes last"))
	}

	return low, high, nil
}

func (p *lineParser) parseDuration(text string, at int) (time.Duration, *Mistake) {
	d, err := scalar.Duration(text)
	if err != nil || d > Longest {
		return 0, p.mistakeAt(at,
			diag.Say("%s is not a duration: write 300ms, 2s, 1m30s or a range like 1s..4s, up to 24h",
				strconv.Quote(text)))
	}
	return d.Round(time.Millisecond), nil
}

// parsePercent parses a percentage, and returns it as a fraction from 0 to 1.
func (p *lineParser) parsePercent(w word) (float64, *Mistake) {
	digits, ok := strings.CutSuffix(w.text, "%")
	rate, err := scalar.Number(digits)
	if !ok || err != nil || rate < 0 || rate > 100 {
		return 0, p.mistakeAt(w.offset,
			diag.Say("%s is not a rate: write 0%% to 100%%, with a decimal point", strconv.Quote(w.text)))
	}

	return rate / 100, nil
}

// parseCount parses a number from 1 to maximum, inclusive.
func (p *lineParser) parseCount(w word, maximum int) (int, *Mistake) {
	n, err := strconv.Atoi(w.text)
	if err != nil || n < 1 || n > maximum {
		return 0, p.mistakeAt(w.offset, diag.Say("%s is not a number from 1 to %s",
			strconv.Quote(w.text), strconv.Itoa(maximum)))
	}
	return n, nil
}

// splitWords splits the line into l.words. A # starts a comment.
func (p *lineParser) splitWords() *Mistake {
	for i := 0; i < len(p.text); {
		switch c := p.text[i]; {
		case c == ' ' || c == '\t':
			i++
		case c == '#':
			return nil
		case c == '"':
			end := strings.IndexByte(p.text[i+1:], '"')
			if end < 0 {
				return p.mistakeAt(i, diag.Say("this quote is not closed"))
			}
			p.words = append(p.words, word{p.text[i+1 : i+1+end], i, true})
			i += end + 2
		default:
			end := strings.IndexAny(p.text[i:], " \t#\"")
			if end < 0 {
				end = len(p.text) - i
			}
			p.words = append(p.words, word{p.text[i : i+end], i, false})
			i += end
		}
	}

	return nil
}

func (p *lineParser) mistakeAt(at int, reason diag.Phrase) *Mistake {
	at = min(at, len(p.text))
	return &Mistake{Line: p.lineNumber, Column: utf8.RuneCountInString(p.text[:at]) + 1, Reason: reason}
}

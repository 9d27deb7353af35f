// Package planline defines the lines in which plans are shown to users.
//
// Programs decide by the kind and the topic of a line, never by its text.
package planline

import (
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/roboconf/workbench/internal/i18n"
)

// Line is a line of a plan or of its rehearsal.
type Line struct {
	Kind  Kind      `json:"kind"`            // note, warning, refusal, step, addition or preparation
	Topic Topic     `json:"topic,omitempty"` // noInstances, machineDiffers, expiry, port, volume, visitors, cost or detail
	Path  string    `json:"path,omitempty"`  // the first instance that a step concerns
	Text  i18n.Text `json:"text"`            // the whole line, including its sign or number
	// RemovedBy is what removes the machines after an expiry: manager, clean or destroy.
	RemovedBy Remover `json:"removedBy,omitempty"`
	// Columns are the cells of a row in the table of steps: the number, the steps that it waits for, the step and the
	// reason.
	Columns [4]i18n.Text `json:"columns,omitzero"`
}

// Kind is the role of a line.
type Kind string

// The kinds.
const (
	Note        Kind = "note"
	Warning     Kind = "warning"     // a risk, a use of the host, or a change that cannot be applied
	Refusal     Kind = "refusal"     // why no step is executed
	Step        Kind = "step"        // a numbered step or phase
	Addition    Kind = "addition"    // a step that builds an image, or an instance of a first deployment
	Preparation Kind = "preparation" // a step that changes the manager or an agent
	Output      Kind = "output"      // what a machine has printed
)

// Topic marks the lines that programs treat specially.
type Topic string

// The topics.
const (
	NoInstances    Topic = "noInstances"    // the files have no instance, although something runs
	MachineDiffers Topic = "machineDiffers" // a machine keeps packages or volumes that differ from the files
	Expiry         Topic = "expiry"         // when machines expire; the time moves until the first plan is applied
	Port           Topic = "port"           // a machine gets a host port other than its usual one, or none
	Volume         Topic = "volume"         // which volume a machine gets
	Visitors       Topic = "visitors"       // what HTTP clients of the application notice
	Cost           Topic = "cost"           // prices, the budget and quotas
	Detail         Topic = "detail"         // nothing unusual or new, so a summary of the plan leaves it out
)

// Remover is what removes machines that have expired.
type Remover string

// Expired machines are removed by the manager or by one of two commands.
const (
	ByManager Remover = "manager"
	ByClean   Remover = "clean"
	ByDestroy Remover = "destroy"
)

// Notef returns a note, which is a line without a sign.
func Notef(format i18n.Text, args ...any) Line {
	return Line{Kind: Note, Text: i18n.Textf(format, args...)}
}

// Warningf returns a line with the sign of a warning.
func Warningf(format i18n.Text, args ...any) Line {
	return Line{Kind: Warning, Text: i18n.Textf("! %s", i18n.Textf(format, args...))}
}

// Refusalf returns a line that says why no step is executed.
func Refusalf(format i18n.Text, args ...any) Line {
	return Line{Kind: Refusal, Text: i18n.Textf("refused: %s", i18n.Textf(format, args...))}
}

// Additionf returns a line with the sign of an addition.
func Additionf(format i18n.Text, args ...any) Line {
	return Line{Kind: Addition, Text: i18n.Textf("+ %s", i18n.Textf(format, args...))}
}

// Preparationf returns a line with the sign of a preparation.
func Preparationf(format i18n.Text, args ...any) Line {
	return Line{Kind: Preparation, Text: i18n.Textf("~ %s", i18n.Textf(format, args...))}
}

// Notes returns a note for each text.
func Notes(texts []i18n.Text) (lines []Line) {
	for _, text := range texts {
		lines = append(lines, Line{Kind: Note, Text: text})
	}
	return lines
}

// About returns a copy of the line with the given topic.
func (l Line) About(topic Topic) Line {
	l.Topic = topic
	return l
}

// At returns a copy of the line with the given instance path.
func (l Line) At(path string) Line {
	l.Path = path
	return l
}

// With returns a copy of the line with a remark appended.
func (l Line) With(remark i18n.Text) Line {
	l.Text = i18n.Join(columnGap, l.Text, remark)
	if last := len(l.Columns) - 1; l.Columns[0] != "" {
		l.Columns[last] = i18n.Join(columnGap, l.Columns[last], remark)
	}
	return l
}

// IsStep reports whether the line is an executable step.
func (l Line) IsStep() bool { return l.Kind == Step || l.Kind == Addition || l.Kind == Preparation }

// Words returns the text.
func (l Line) Words() i18n.Text { return l.Text }

// String returns the text in English.
func (l Line) String() string { return l.Text.String() }

// Has reports whether any of the lines has one of the kinds.
func Has(lines []Line, kinds ...Kind) bool {
	return slices.ContainsFunc(lines, func(l Line) bool { return slices.Contains(kinds, l.Kind) })
}

// HasTopic reports whether any of the lines has the topic.
func HasTopic(lines []Line, topic Topic) bool {
	return slices.ContainsFunc(lines, func(l Line) bool { return l.Topic == topic })
}

// HasBusyPort reports whether a plan is refused because a port of the host is in use.
func HasBusyPort(lines []Line) bool {
	return slices.ContainsFunc(lines, func(l Line) bool { return l.Kind == Refusal && l.Topic == Port })
}

// Texts returns the text of each line.
func Texts(lines []Line) (texts []i18n.Text) {
	for _, l := range lines {
		texts = append(texts, l.Text)
	}
	return texts
}

// Strings returns the lines in English.
func Strings(lines []Line) []string { return i18n.Strings(Texts(lines)) }

// Format returns the lines in the language of translate, with aligned columns.
func Format(lines []Line, translate func(i18n.Text) string) (out []string) {
	for _, l := range Align(lines, translate) {
		out = append(out, translate(l.Text))
	}
	return out
}

// columnGap separates columns.
const columnGap = "  "

// Align returns a copy of lines in which the text of each table row is built from its columns, aligned for the language
// of translate.
func Align(lines []Line, translate func(i18n.Text) string) []Line {
	width := func(t i18n.Text) int { return utf8.RuneCountInString(translate(t)) }
	var widest [len(Line{}.Columns)]int
	for _, l := range lines {
		for c, column := range l.Columns {
			widest[c] = max(widest[c], width(column))
		}
	}

	lines = slices.Clone(lines)
	for n, l := range lines {
		var parts []i18n.Text
		blanks := 0
		for c, column := range l.Columns {
			if column != "" {
				parts = append(parts, i18n.Raw(strings.Repeat(" ", blanks)), column)
				blanks = 0
			}

			if widest[c] > 0 {
				blanks += widest[c] - width(column) + len(columnGap)
			}
		}

		if parts != nil {
			lines[n].Text = i18n.Join("", parts...)
		}
	}

	return lines
}

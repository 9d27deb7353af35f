package report

import (
	"github.com/roboconf/workbench/cmd/roboconf/internal/checker"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/source"
)

// These types are the JSON report, which has one line per folder.
type (
	JSONReport struct {
		Application string        `json:"application"`
		Diagnostics []jsonProblem `json:"diagnostics"`
	}
	jsonProblem struct {
		Code     string `json:"code"`
		Level    string `json:"level"`
		Category string `json:"category"`
		jsonLocation
		Message string        `json:"message"`
		Details []jsonDetail  `json:"details"`
		Related []jsonRelated `json:"related"`
		Fixes   []jsonFix     `json:"fixes"`
	}
	// jsonLocation is empty if there is no place. Lines and columns start at 1.
	jsonLocation struct {
		File      string `json:"file,omitempty"`
		Line      int    `json:"line,omitempty"`
		Column    int    `json:"column,omitempty"`
		EndLine   int    `json:"endLine,omitempty"`
		EndColumn int    `json:"endColumn,omitempty"`
	}
	jsonDetail struct {
		Kind string `json:"kind"`
		Text string `json:"text"`
	}
	jsonRelated struct {
		jsonLocation
		Message string `json:"message"`
	}
	jsonFix struct {
		Title string     `json:"title"`
		Edits []jsonEdit `json:"edits"`
		Files []jsonFile `json:"files,omitempty"`
		Moves []jsonMove `json:"moves,omitempty"`
		UTF8  []string   `json:"utf8,omitempty"` // files to write as UTF-8
	}
	// jsonFile is a file to create; jsonMove is a move to apply after the edits.
	jsonFile struct {
		Name       string `json:"file"`
		Text       string `json:"text"`
		Executable bool   `json:"executable,omitempty"`
	}
	jsonMove struct {
		From string `json:"from"`
		To   string `json:"to"`
	}
	jsonEdit struct {
		jsonLocation
		With string `json:"with"`
	}
)

// JSON returns the shown findings of a folder.
func JSON(c checker.Result, lang diag.Language) JSONReport {
	report := JSONReport{Application: c.Dir, Diagnostics: []jsonProblem{}}
	for _, p := range c.Shown {
		report.Diagnostics = append(report.Diagnostics, problemJSON(c, p, lang))
	}
	return report
}

// problemJSON converts a finding to its JSON form, with texts in lang. It also computes and includes the fixes of the
// finding.
func problemJSON(c checker.Result, p diag.Problem, lang diag.Language) jsonProblem {
	out := jsonProblem{
		Code:         string(p.Code),
		Level:        p.Level().String(),
		Category:     p.Category().String(),
		Message:      p.Message(lang),
		jsonLocation: newJSONLocation(p.Place, p.Range),
		Details:      []jsonDetail{},
		Related:      []jsonRelated{},
		Fixes:        []jsonFix{},
	}

	for _, d := range p.Details {
		out.Details = append(out.Details, jsonDetail{string(d.Kind), d.Text})
	}

	for _, r := range p.Related {
		out.Related = append(out.Related, jsonRelated{newJSONLocation(r.Place, r.Range), r.Message.In(lang)})
	}

	for _, f := range c.Fixes(p) {
		fix := jsonFix{Title: f.Title.In(lang), Edits: []jsonEdit{}, UTF8: f.UTF8}
		for _, e := range f.Edits {
			fix.Edits = append(fix.Edits, jsonEdit{editLocation(c, e.Place), e.With})
		}

		for _, made := range f.Files {
			fix.Files = append(fix.Files, jsonFile(made))
		}

		for _, m := range f.Moves {
			fix.Moves = append(fix.Moves, jsonMove(m))
		}

		out.Fixes = append(out.Fixes, fix)
	}

	return out
}

func newJSONLocation(p source.Place, r source.Range) jsonLocation {
	if p.IsZero() {
		return jsonLocation{}
	}
	return jsonLocation{p.File, r.Start.Line, r.Start.Column, r.End.Line, r.End.Column}
}

// editLocation returns the place of an edit. In a file that does not exist yet, it is the start of the file.
func editLocation(c checker.Result, p source.Place) jsonLocation {
	_, lines := c.File(p.File)
	if lines == nil {
		return jsonLocation{p.File, 1, 1, 1, 1}
	}
	return newJSONLocation(p, lines.Range(p.Span))
}

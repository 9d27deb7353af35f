package deployment

import (
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/runtime/api/planline"
)

// sourceNotes converts the findings of the checker about source files that a plan cannot honour into plan warnings.
func sourceNotes(findings []diag.Problem) (notes []planline.Line) {
	for _, p := range findings {
		details := map[diag.DetailKind]string{}
		for _, d := range p.Details {
			details[d.Kind] = d.Text
		}

		var problem i18n.Text
		switch name := details[diag.KindName]; p.Code {
		case diag.XSourceDropped:
			notes = append(notes, planline.Warningf("%s", diag.Translatable(p.Message)))
		case diag.XAptfileNew:
			problem = i18n.Textf("the line %s of the Aptfile has no effect yet", name)
		case diag.XProcfileNew:
			problem = i18n.Textf("the line %s of the Procfile has no effect yet", name)
		case diag.XProcfileGone:
			problem = i18n.Textf("the Procfile has no line %s, so %s cannot start", name, p.On)
		}

		if command := "roboconf add app " + details[diag.KindComponent]; problem != "" {
			notes = append(notes, planline.Warningf("%s; update the model with: %s", problem, command))
		}
	}

	return notes
}

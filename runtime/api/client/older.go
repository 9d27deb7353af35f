package client

import (
	"regexp"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
)

// Managers up to dc3502be send sentences without kinds. The literals in this file are their wording, and must never
// change.

// addMissingKinds fills in, in place, the kinds that the response of an older manager lacks.
func addMissingKinds(response any) {
	switch v := response.(type) {
	case *api.Plan:
		addMissingPlanKinds(v)
	case *api.Preflight:
		for i, n := range v.Needs {
			v.Needs[i].Unchecked = n.Unchecked ||
				n.Problem.String() == "not checked, because its secrets are not read here"
		}
	case *api.ApplyPart:
		addMissingPlanKinds(v.Plan)
		addMissingPlanKinds(v.Back)
		if v.Kind == "" && strings.Contains(v.Text.String(), " is at a gate: ") {
			v.Kind = api.PartGate
		}
	}
}

// addMissingPlanKinds derives the lines of an older manager's plan from its English texts. p may be nil.
func addMissingPlanKinds(p *api.Plan) {
	if p == nil || p.Lines != nil {
		return
	}

	for _, text := range p.English {
		l := planline.Line{Kind: kindOf(text), Topic: topicOf(text), Text: i18n.Raw(text)}
		if l.Topic == planline.Expiry {
			_, then, _ := strings.Cut(text, "; ")
			l.RemovedBy = removersByText[then]
		}

		if l.IsStep() {
			l.Path = strings.TrimSpace(firstPathPattern.FindString(text))
		}

		p.Lines = append(p.Lines, l)
	}

	if p.Conflict == nil {
		return
	}

	for k, fix := range p.Conflict.Cures {
		if fix.Kind == "" && fix.Text.String() == "push --at-once" {
			p.Conflict.Cures[k].Kind = api.CurePushAtOnce
		}
	}
}

var (
	stepNumberPattern = regexp.MustCompile(`^(- |\d+ [ \[])`)
	firstPathPattern  = regexp.MustCompile(` /[^ ,:;]+`)
)

var removersByText = map[string]planline.Remover{
	"then roboconf clean removes them":                                       planline.ByClean,
	"then their manager removes them":                                        planline.ByManager,
	"they stay until roboconf destroy, because the environment is protected": planline.ByDestroy,
}

func kindOf(line string) planline.Kind {
	switch {
	case stepNumberPattern.MatchString(line):
		return planline.Step
	case strings.HasPrefix(line, "+ "):
		return planline.Addition
	case strings.HasPrefix(line, "~ "):
		return planline.Preparation
	case strings.HasPrefix(line, "!"):
		return planline.Warning
	case strings.HasPrefix(line, "refused: "):
		return planline.Refusal
	}

	return planline.Note
}

func topicOf(line string) planline.Topic {
	switch {
	case strings.HasPrefix(line, "refused: the files have no instance at all"):
		return planline.NoInstances
	case strings.Contains(line, " keeps the packages and volumes that it was created with"):
		return planline.MachineDiffers
	case strings.HasPrefix(line, "machines expire at "):
		return planline.Expiry
	}

	return ""
}

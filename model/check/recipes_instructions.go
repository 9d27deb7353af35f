package check

import (
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/near"
	"github.com/roboconf/workbench/model/recipe"
)

// checkFileInstructions checks a recipe of the installer "file" (PL-60). The file is optional.
func (r *recipeChecker) checkFileInstructions(c *model.Component, dir string) (found []diag.Problem) {
	if !slices.Contains(r.files[dir], recipe.Instructions) {
		return nil
	}

	f := r.open(dir, recipe.Instructions)
	if f.err != nil {
		return nil // the file was just deleted: the next load reports it
	}

	found = r.checkRecipeFileBytes(f)
	for _, fault := range f.parsedProperties().Faults {
		p := diag.Problem{Code: diag.XFileInstruction, Place: f.place(fault.Span), On: c.Name}
		line, _ := f.parsedProperties().At(fault.Span.Start)
		p.Details = []diag.Detail{
			detail(diag.KindInstruction, line.Entry.Key),
			detail(diag.KindMalformed, fault.Span.Of(f.text)),
		}
		found = append(found, p)
	}

	list := recipe.ReadInstructions(f.parsedProperties())
	for _, i := range list {
		if i.Flaw != recipe.Sound {
			found = append(found, r.instructionProblem(c, f, i, list))
		}
	}

	return found
}

// instructionProblem returns the finding for the mistake in an instruction, with suggestions.
func (r *recipeChecker) instructionProblem(
	c *model.Component, f *recipeFile, i recipe.Instruction, list []recipe.Instruction,
) diag.Problem {
	p := diag.Problem{Code: diag.XFileInstruction, Place: f.place(i.At), On: c.Name}
	p.Details = []diag.Detail{detail(diag.KindInstruction, i.Key)}

	word := i.At.Of(f.text)
	switch i.Flaw {
	case recipe.NoAction:
		p.Details = append(p.Details, detail(diag.KindUnrecognized, word))
		load.Suggest(&p, word, near.Among(recipe.Actions, nil), p.Place)
	case recipe.NoVerb:
		p.Details = append(p.Details, detail(diag.KindUnrecognized, word))
		load.Suggest(&p, word, near.Among(recipe.Verbs, nil), p.Place)
	case recipe.NoPosition, recipe.NotThree:
		p.Details = append(p.Details, detail(diag.KindMalformed, word))
	case recipe.BadParameter:
		p.Details = append(p.Details, detail(diag.KindMalformed, i.Value),
			detail(diag.KindExpected, parametersByVerb[i.Verb]))
	case recipe.SamePosition:
		other := list[i.Other]
		p.Details = append(p.Details, detail(diag.KindConflicting, other.Key))
		p.Related = relatedPlace(f.place(other.KeySpan), diag.Say("this one has the same position"))
	}

	return p
}

// parametersByVerb are the parameters that each verb of the installer "file" needs.
var parametersByVerb = map[string]string{
	"download": "an address: http://host/file, file:/path, perhaps followed by -> target",
	"move":     "source -> target",
	"copy":     "source -> target",
	"delete":   "a path",
}

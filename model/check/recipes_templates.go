package check

import (
	"path"
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/recipe"
	"github.com/roboconf/workbench/model/source"
)

// checkTemplates checks the folder templates/. A recipe without a service that never names $ROBOCONF_CONFIG_DIR may
// keep templates of another tool there.
func (r *recipeChecker) checkTemplates(c *model.Component, dir string) (found []diag.Problem) {
	if !slices.ContainsFunc(r.files[dir], recipe.IsConfig) ||
		(!r.graph.Policy(c.Name).Service() && !r.folderMentions(r, dir, searchWord{word: "ROBOCONF_CONFIG_DIR"})) {
		return nil
	}

	var files []*recipeFile
	included := map[string]bool{}
	for _, file := range r.files[dir] {
		if !recipe.IsConfig(file) {
			continue
		}

		f := r.open(dir, file)
		if f.err != nil || !f.form.Readable() {
			continue
		}

		files = append(files, f)

		malformed := func(at source.Span, reason diag.Phrase) {
			if !r.isReportedOnSuper(c, dir) {
				p := diag.Problem{Code: diag.XTemplateSyntax, Place: f.place(at), On: dir, Reason: reason}
				found = append(found, p)
			}
		}

		tags, fault := recipe.ParseTemplate(f.text)
		if fault != nil {
			malformed(fault.Span, fault.Reason)
		}

		for _, t := range tags {
			if partial := path.Join(recipe.ConfigTemplates, t.Name); t.Kind == recipe.TagPartial {
				included[r.path(dir, partial)] = true
				if !slices.Contains(r.files[dir], partial) {
					malformed(t.NameSpan, diag.Say("the recipe has no file %s", partial))
				}
			}
		}
	}

	for _, f := range files {
		if !included[f.name] { // the names of a partial depend on the sections around it
			found = append(found, r.checkTemplateTags(c, f)...)
		}
	}

	return found
}

// checkTemplateTags reports the unknown names in a template, which would be rendered as empty text.
func (r *recipeChecker) checkTemplateTags(c *model.Component, f *recipeFile) (found []diag.Problem) {
	names, ok := r.recipeVariables(c)
	tags, fault := recipe.ParseTemplate(f.text)
	if !ok || fault != nil {
		return nil
	}

	var unknown []string // These are the unknown sections, whose content is not checked.
	for _, t := range tags {
		if !t.Reads() || slices.ContainsFunc(t.Inside, func(s string) bool { return slices.Contains(unknown, s) }) {
			continue
		}

		m := names.DecodeTag(t.Name, t.Inside)
		if m.Known {
			continue
		}

		if t.Kind != recipe.TagVariable {
			unknown = append(unknown, t.Name)
		}

		list := r.checkVariableName(diag.XTemplateUnknownName,
			c, t.Name, m, names.TagNames(t.Inside), f.place(t.NameSpan))
		if t.Kind != recipe.TagVariable && len(list) > 0 {
			extendFixToClosingTag(&list[0], f, t, tags)
		}

		found = append(found, list...)
	}

	return found
}

// extendFixToClosingTag extends the fix that renames a section, so that it also renames the closing tag.
func extendFixToClosingTag(p *diag.Problem, f *recipeFile, open recipe.Tag, tags []recipe.Tag) {
	end := slices.IndexFunc(tags, func(t recipe.Tag) bool {
		return t.Kind == recipe.TagClose && t.Span.Start > open.Span.Start && len(t.Inside) == len(open.Inside)
	})
	if len(p.Fixes) == 1 && p.Fixes[0].Edits[0].Place == p.Place {
		fix := &p.Fixes[0]
		fix.Edits = append(fix.Edits, source.Edit{Place: f.place(tags[end].NameSpan), With: fix.Edits[0].With})
	}
}

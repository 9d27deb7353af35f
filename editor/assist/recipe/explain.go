package recipe

import (
	"strings"

	"github.com/roboconf/workbench/editor/assist/render"
	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/model/recipe"
)

// constants describes the variables that every recipe gets (PL-35, PL-37, PL-41).
var constants = map[string]i18n.Text{
	"ROBOCONF_ACTION":                       "What is being done: deploy, start, update, stop, undeploy.",
	"ROBOCONF_APPLICATION_NAME":             "The name of the application.",
	"ROBOCONF_CLEAN_INSTANCE_PATH":          "The path of the instance as one word, from its root: for names of files.",
	"ROBOCONF_CLEAN_REVERSED_INSTANCE_PATH": "The path of the instance as one word, from its end.",
	"ROBOCONF_COMPONENT_NAME":               "The component of the instance.",
	"ROBOCONF_CONFIG_DIR": "The folder with the files of `templates`, " +
		"rendered before each start and update.",
	"ROBOCONF_DATA_DIR":                     "A folder of the instance that no deploy, upgrade or undeploy empties.",
	"ROBOCONF_CONTEXT_FILE":                 "A file with all that is told here, as JSON; it is deleted afterwards.",
	"ROBOCONF_DOMAIN":                       "The domain of the manager.",
	"ROBOCONF_FILES_DIR":                    "The folder `files` of the recipe, absolute.",
	"ROBOCONF_IMPORT_CHANGED_COMPONENT":     "In an update: the prefix of the import that came or went.",
	"ROBOCONF_IMPORT_CHANGED_INSTANCE_PATH": "In an update: the instance that came or went.",
	"ROBOCONF_INSTANCE_NAME":                "The name of the instance.",
	"ROBOCONF_INSTANCE_PATH":                "The path of the instance.",
	"ROBOCONF_LISTEN_port":                  "On a host: the address to listen on for that port. Not set: all addresses.",
	"ROBOCONF_OUTPUT":                       "A file in which the recipe may leave values.",
	"ROBOCONF_REQUEST_ID":                   "The request that made the recipe run.",
	"ROBOCONF_SCOPED_INSTANCE_PATH":         "The path of the machine.",
	"ROBOCONF_SECRETS_DIR":                  "The folder with the secrets of the instance.",
	"ROBOCONF_UPDATE_STATUS":                "In an update: `DEPLOYED_STARTED` when an import came, `DEPLOYED_STOPPED` when one went.",
	"TRACEPARENT":                           "The place of the request in a trace.",
}

var (
	ownText      i18n.Text = "**%s** is exported by %s itself."
	aboveText    i18n.Text = "**%s** of the %s that the instance runs on."
	sizeText     i18n.Text = "How many instances answer the import %s."
	pathText     i18n.Text = "The path of %s that answers the import %s. Numbers start at 0 and shift when an instance goes."
	importedText i18n.Text = "**%s** of %s that answers the import %s. Numbers start at 0 and shift when an instance goes."
	changedText  i18n.Text = "In an update: **%s** of the instance that came or went."
	anyText      i18n.Text = "any instance"
	numberText   i18n.Text = "the instance number %s"
	parameterIs  i18n.Text = "%s: %s"
	answeredBy   i18n.Text = "Answered by %s."
	answeredNone i18n.Text = "No predefined instance answers it."
	exampleText  i18n.Text = "For instance: %s"
	notExported  i18n.Text = "No component exports it, so the variable will be empty."
	setHere      i18n.Text = "The script gives it a value itself."
)

// describe describes the meaning of a name.
func (p *page) describe(s *render.Sheet, m recipe.Meaning) {
	lang := p.Language
	instance := locale.In(lang, numberText, m.Index)
	if m.Index == recipe.Any {
		instance = locale.In(lang, anyText)
	}

	switch m.Role {
	case recipe.Own:
		s.Add(locale.In(lang, ownText, m.Local, render.Code(p.component.Name)))
	case recipe.Ancestor:
		s.Add(locale.In(lang, aboveText, m.Local, render.Code(m.Prefix)))
	case recipe.Size:
		s.Add(locale.In(lang, sizeText, render.Code(m.Prefix)))
	case recipe.Path:
		s.Add(locale.In(lang, pathText, instance, render.Code(m.Prefix)))
	case recipe.Imported:
		s.Add(locale.In(lang, importedText, m.Local, instance, render.Code(m.Prefix)))
	case recipe.Changed:
		s.Add(locale.In(lang, changedText, m.Local))
	case recipe.Constant:
		s.Add(render.Named(lang, m.Local, constants[m.Local]))
	case recipe.Section:
		s.Add(locale.In(lang, sectionText, render.Code(m.Prefix)))
		s.Add(p.answered(m.Prefix))
	case recipe.Context:
		if name, _, _ := strings.Cut(m.Local, "."); tags[name] != "" {
			s.Add(render.Named(lang, name, tags[name]))
		}
	}

	if !m.Known && (m.Role == recipe.Imported || m.Role == recipe.Ancestor) {
		s.Add(locale.In(lang, notExported))
		return
	}

	if m.Role == recipe.Size || m.Role == recipe.Path || m.Role == recipe.Imported {
		s.Add(p.answered(m.Prefix))
	}

	if sample := p.sample(m); sample != "" {
		s.Add(locale.In(lang, exampleText, render.Code(sample)))
	}
}

// answered lists the instances that satisfy an import.
func (p *page) answered(prefix string) string {
	if paths := p.answers(prefix); len(paths) > 0 {
		return locale.In(p.Language, answeredBy, render.List(p.Language, paths))
	}
	return locale.In(p.Language, answeredNone)
}

// shortDoc returns a short description of a name, for a list of completions.
func (p *page) doc(name string) string {
	var s render.Sheet
	p.describe(&s, p.names.Decode(name))
	return s.String()
}

// Hover describes the variable, parameter or tag at a place.
func (Script) Hover(g langquery.Snapshot, file string, at int) (langquery.Hover, bool) {
	p, ok := open(g, file)
	if !ok || p.component == nil {
		return langquery.Hover{}, false
	}

	at = render.Clamp(p.text, at)

	if p.lang == recipe.Manifest {
		return p.parameterHover(at)
	}
	if p.lang == recipe.Config {
		return p.configHover(at)
	}

	read := recipe.Read(p.lang, p.text)
	for _, u := range read.Uses {
		if !u.Span.Contains(at) {
			continue
		}

		var s render.Sheet
		p.describe(&s, p.names.Decode(u.Name))
		for _, name := range read.Sets {
			if name == u.Name {
				s.Add(locale.In(g.Language, setHere))
			}
		}

		return s.Hover(u.Span)
	}

	if p.lang == recipe.Template {
		return p.tagHover(at)
	}

	return langquery.Hover{}, false
}

// tags describes the names in the context of a template (PL-45).
var tags = map[string]i18n.Text{
	"importLists":  "One entry per prefix with at least one import.",
	"imports":      "The instances that answer the prefix, in the order in which they came.",
	"exportedVars": "The variables that the instance exports: `name`, `value`, `localName`.",
	"prefix":       "The prefix of the imports: a component or a facet.",
	"name":         "The full name of a variable; of an instance or an ancestor, its name.",
	"value":        "The value of the variable.",
	"localName":    "The name of the variable after its first dot.",
	"instance":     "The instance itself: `name`, `path`, `cleanPath`, `reversedCleanPath`, `component`, `application`, `scope`.",
	"exports":      "What the instance exports: `name`, `localName`, `value`.",
	"ancestors":    "What the instance runs on: `component`, `name`, `path`, `exports`.",
	"instancePath": "The path of the instance that answers.",
	"instanceName": "The name of the instance that answers.",
	"cleanPath":    "The path of the instance that answers, as one word.",
	"index":        "The number of the import, from 0 on.",
	"first":        "Holds for the first one.",
	"last":         "Holds for the last one.",
	"vars":         "The variables of the import by their local names: `{{vars.ip}}`.",
	"update":       "During an update: `status`, `prefix`, `instancePath`, `vars`.",
}

func (p *page) tagHover(at int) (langquery.Hover, bool) {
	found, _ := recipe.Tags(p.text)
	for _, t := range found {
		if !t.Span.Contains(at) || t.Name == "" {
			continue
		}

		var s render.Sheet
		name, rest, _ := strings.Cut(t.Name, ".")
		if does, ok := tags[name]; ok {
			s.Add(render.Named(p.Language, name, does))
		}

		if (name == "vars" && rest != "") || tags[name] == "" {
			s.Add(p.importedBy(strings.TrimPrefix(t.Name, "vars.")))
		}

		return s.Hover(t.Span)
	}

	return langquery.Hover{}, false
}

// importedBy lists the imports that contain a local name.
func (p *page) importedBy(local string) string {
	var prefixes []string
	for _, prefix := range p.prefixes() {
		for _, name := range p.names.Imports[prefix] {
			if name == local {
				prefixes = append(prefixes, prefix+"."+local)
			}
		}
	}

	if len(prefixes) == 0 {
		return ""
	}

	return render.List(p.Language, prefixes)
}

var (
	stateText i18n.Text = "The requested state: `running`, `stopped`, or undefined."
	diffText  i18n.Text = "In an update, the changed imports: `added`, `removed`, `component`."
	hashText  i18n.Text = "The instances that answer the import %s: a hash of their paths, with the variables of " +
		"each; undefined without any."
	notByUs    i18n.Text = "Roboconf gives it no value."
	stateParam           = "$runningState"
	diffParam            = "$importDiff"
)

// parameterText describes a parameter of a class (PL-52).
func (p *page) parameterText(name string) string {
	switch name {
	case stateParam:
		return locale.In(p.Language, stateText)
	case diffParam:
		return locale.In(p.Language, diffText)
	}

	bare := strings.TrimPrefix(name, "$")
	for _, prefix := range p.prefixes() {
		if parameterOf(prefix) == bare {
			return locale.In(p.Language, hashText, render.Code(prefix)) + "\n\n" + p.answered(prefix)
		}
	}

	for _, local := range p.names.Own {
		if parameterOf(local) == bare {
			return p.doc(recipe.Mangle(local))
		}
	}

	return locale.In(p.Language, notByUs)
}

// parameterOf returns the name of the parameter for a prefix or a local name (PL-52, PL-53).

// parameterOf returns the parameter for a prefix or a local name (PL-52, PL-53).
func parameterOf(name string) string { return strings.ToLower(recipe.Mangle(name)) }

func (p *page) parameterHover(at int) (langquery.Hover, bool) {
	class, ok := recipe.ReadClass(p.text)
	if !ok {
		return langquery.Hover{}, false
	}

	word := render.Word(p.text, at, func(c byte) bool { return isName(c) || c == '$' })
	for _, x := range class.Parameters {
		if word.Of(p.text) == x.Name {
			var s render.Sheet
			s.Add(locale.In(p.Language, parameterIs, render.Code(x.Name), p.parameterText(x.Name)))
			return s.Hover(word)
		}
	}

	return langquery.Hover{}, false
}

func isName(c byte) bool {
	return c == '_' || ('0' <= c && c <= '9') || ('a' <= c && c <= 'z') || ('A' <= c && c <= 'Z')
}

package recipe

import (
	"strings"

	"github.com/roboconf/workbench/editor/assist/render"
	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/model/recipe"
)

// builtinVariableDocs describes the variables that every recipe gets (PL-35, PL-37, PL-41).
var builtinVariableDocs = map[string]i18n.Text{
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
	msgOwnVariable      i18n.Text = "**%s** is exported by %s itself."
	msgAncestorVariable i18n.Text = "**%s** of the %s that the instance runs on."
	msgImportSize       i18n.Text = "How many instances answer the import %s."
	msgImportPath       i18n.Text = "The path of %s that answers the import %s. Numbers start at 0 and shift when an instance goes."
	msgImported         i18n.Text = "**%s** of %s that answers the import %s. Numbers start at 0 and shift when an instance goes."
	msgChanged          i18n.Text = "In an update: **%s** of the instance that came or went."
	msgAnyInstance      i18n.Text = "any instance"
	msgInstanceNumber   i18n.Text = "the instance number %s"
	msgParameterIs      i18n.Text = "%s: %s"
	msgAnsweredBy       i18n.Text = "Answered by %s."
	msgNotAnswered      i18n.Text = "No predefined instance answers it."
	msgExample          i18n.Text = "For instance: %s"
	msgNotExported      i18n.Text = "No component exports it, so the variable will be empty."
	msgSetHere          i18n.Text = "The script gives it a value itself."
)

// describe describes the meaning of a name.
func (d *document) describe(s *render.Sheet, m recipe.Meaning) {
	lang := d.Language
	instance := locale.In(lang, msgInstanceNumber, m.Index)
	if m.Index == recipe.Any {
		instance = locale.In(lang, msgAnyInstance)
	}

	switch m.Role {
	case recipe.Own:
		s.Add(locale.In(lang, msgOwnVariable, m.Local, render.Code(d.component.Name)))
	case recipe.Ancestor:
		s.Add(locale.In(lang, msgAncestorVariable, m.Local, render.Code(m.Prefix)))
	case recipe.Size:
		s.Add(locale.In(lang, msgImportSize, render.Code(m.Prefix)))
	case recipe.Path:
		s.Add(locale.In(lang, msgImportPath, instance, render.Code(m.Prefix)))
	case recipe.Imported:
		s.Add(locale.In(lang, msgImported, m.Local, instance, render.Code(m.Prefix)))
	case recipe.Changed:
		s.Add(locale.In(lang, msgChanged, m.Local))
	case recipe.Constant:
		s.Add(render.Named(lang, m.Local, builtinVariableDocs[m.Local]))
	case recipe.Section:
		s.Add(locale.In(lang, msgSection, render.Code(m.Prefix)))
		s.Add(d.describeExporters(m.Prefix))
	case recipe.Context:
		if name, _, _ := strings.Cut(m.Local, "."); tagDocs[name] != "" {
			s.Add(render.Named(lang, name, tagDocs[name]))
		}
	}

	if !m.Known && (m.Role == recipe.Imported || m.Role == recipe.Ancestor) {
		s.Add(locale.In(lang, msgNotExported))
		return
	}

	if m.Role == recipe.Size || m.Role == recipe.Path || m.Role == recipe.Imported {
		s.Add(d.describeExporters(m.Prefix))
	}

	if sample := d.exampleValue(m); sample != "" {
		s.Add(locale.In(lang, msgExample, render.Code(sample)))
	}
}

// describeExporters lists the instances that satisfy an import.
func (d *document) describeExporters(prefix string) string {
	if paths := d.exporters(prefix); len(paths) > 0 {
		return locale.In(d.Language, msgAnsweredBy, render.List(d.Language, paths))
	}
	return locale.In(d.Language, msgNotAnswered)
}

// shortDoc returns a short description of a name, for a list of completions.
func (d *document) shortDoc(name string) string {
	var s render.Sheet
	d.describe(&s, d.names.Decode(name))
	return s.String()
}

// Hover describes the variable, parameter or tag at a place.
func (Script) Hover(snap langquery.Snapshot, file string, at int) (langquery.Hover, bool) {
	d, ok := openDocument(snap, file)
	if !ok || d.component == nil {
		return langquery.Hover{}, false
	}

	at = render.Clamp(d.text, at)

	if d.lang == recipe.Manifest {
		return d.parameterHover(at)
	}
	if d.lang == recipe.Config {
		return d.configHover(at)
	}

	read := recipe.Read(d.lang, d.text)
	for _, u := range read.Uses {
		if !u.Span.Contains(at) {
			continue
		}

		var s render.Sheet
		d.describe(&s, d.names.Decode(u.Name))
		for _, name := range read.Sets {
			if name == u.Name {
				s.Add(locale.In(snap.Language, msgSetHere))
			}
		}

		return s.Hover(u.Span)
	}

	if d.lang == recipe.Template {
		return d.tagHover(at)
	}

	return langquery.Hover{}, false
}

// tagDocs describes the names in the context of a template (PL-45).
var tagDocs = map[string]i18n.Text{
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

// tagHover returns the hover for the template tag at the byte offset at. It explains a built-in tag, or the imports
// that have the named variable. It returns false if there is no named tag at that offset.
func (d *document) tagHover(at int) (langquery.Hover, bool) {
	found, _ := recipe.Tags(d.text)
	for _, t := range found {
		if !t.Span.Contains(at) || t.Name == "" {
			continue
		}

		var s render.Sheet
		name, rest, _ := strings.Cut(t.Name, ".")
		if does, ok := tagDocs[name]; ok {
			s.Add(render.Named(d.Language, name, does))
		}

		if (name == "vars" && rest != "") || tagDocs[name] == "" {
			s.Add(d.describeImportsWith(strings.TrimPrefix(t.Name, "vars.")))
		}

		return s.Hover(t.Span)
	}

	return langquery.Hover{}, false
}

// describeImportsWith lists the imports that contain a local name.
func (d *document) describeImportsWith(local string) string {
	var prefixes []string
	for _, prefix := range d.importedPrefixes() {
		for _, name := range d.names.Imports[prefix] {
			if name == local {
				prefixes = append(prefixes, prefix+"."+local)
			}
		}
	}

	if len(prefixes) == 0 {
		return ""
	}

	return render.List(d.Language, prefixes)
}

var (
	msgState i18n.Text = "The requested state: `running`, `stopped`, or undefined."
	msgDiff  i18n.Text = "In an update, the changed imports: `added`, `removed`, `component`."
	msgHash  i18n.Text = "The instances that answer the import %s: a hash of their paths, with the variables of " +
		"each; undefined without any."
	msgNotSetByRoboconf i18n.Text = "Roboconf gives it no value."
	stateParam                    = "$runningState"
	diffParam                     = "$importDiff"
)

// parameterText describes a parameter of a class (PL-52).
func (d *document) parameterText(name string) string {
	switch name {
	case stateParam:
		return locale.In(d.Language, msgState)
	case diffParam:
		return locale.In(d.Language, msgDiff)
	}

	bare := strings.TrimPrefix(name, "$")
	for _, prefix := range d.importedPrefixes() {
		if parameterOf(prefix) == bare {
			return locale.In(d.Language, msgHash, render.Code(prefix)) + "\n\n" + d.describeExporters(prefix)
		}
	}

	for _, local := range d.names.Own {
		if parameterOf(local) == bare {
			return d.shortDoc(recipe.Mangle(local))
		}
	}

	return locale.In(d.Language, msgNotSetByRoboconf)
}

// parameterOf returns the name of the parameter for a prefix or a local name (PL-52, PL-53).
func parameterOf(name string) string { return strings.ToLower(recipe.Mangle(name)) }

func (d *document) parameterHover(at int) (langquery.Hover, bool) {
	class, ok := recipe.ReadClass(d.text)
	if !ok {
		return langquery.Hover{}, false
	}

	word := render.Word(d.text, at, func(c byte) bool { return isNameByte(c) || c == '$' })
	for _, x := range class.Parameters {
		if word.Of(d.text) == x.Name {
			var s render.Sheet
			s.Add(locale.In(d.Language, msgParameterIs, render.Code(x.Name), d.parameterText(x.Name)))
			return s.Hover(word)
		}
	}

	return langquery.Hover{}, false
}

func isNameByte(c byte) bool {
	return c == '_' || ('0' <= c && c <= '9') || ('a' <= c && c <= 'z') || ('A' <= c && c <= 'Z')
}

package automation

import (
	"strconv"
	"strings"

	"github.com/roboconf/workbench/editor/assist/render"
	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/command"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/source"
)

// scriptCompleter collects the completions in a script. Its complete methods handle one instruction each: they get the
// text between the verb and the cursor (rest), and the offset of that text in before.
type scriptWriter struct {
	*spot
	*render.Items
	graph *model.Graph
	// firstInstances maps each component to its first instance. It is nil until first use.
	firstOf map[string]string
	repeats bool // the instruction is repeated
}

// Complete returns the valid completions at a place of a script. They refer to the application as it is after the
// instructions above.
func (Commands) Complete(g langquery.Snapshot, file string, at int) langquery.Completion {
	p, ok := openScript(g, file)
	if !ok {
		return langquery.Completion{}
	}

	at = render.Clamp(p.text, at)
	s, ok := p.spotAt(at)
	if !ok {
		return langquery.Completion{}
	}

	w := &scriptWriter{
		spot:  s,
		Items: render.At(p.text, source.Span{Start: at, End: at}, at),
		graph: g.Result.App.Graph,
	}

	w.write()
	w.Keep(w.sound())
	return w.Completion()
}

// validator returns a function that reports whether an item causes no new severe finding in the instruction.
func (w *scriptWriter) sound() func(langquery.Item) bool {
	line := w.line.Whole
	if line.Start > w.at || line.End < w.at {
		line = source.Span{Start: w.at, End: w.at}
	}
	return sound(w.text, line, func(text string) []diag.Code { return w.state.Allows(w.File, w.context(), text) })
}

// replaceFrom makes the next items replace the text from an offset of before to the end of the word at the cursor.
func (w *scriptWriter) over(offset int) { w.Over(w.text, w.from(offset), w.at) }

// collect adds the items for the place of the cursor.
func (w *scriptWriter) write() {
	if open := w.variable(); open >= 0 {
		w.variables(open)
		return
	}

	start, ok := w.instruction()
	if !ok {
		return
	}

	b := w.before[start:]
	for _, part := range []struct {
		words string
		write func(rest string, at int)
	}{
		{"associate", w.associate},
		{"change status of", w.change},
		{"email", w.email},
		{"webhook", w.webhook},
		{"define", w.define},
		{"create", w.create},
		{"replicate", w.replicate},
		{"rename", w.rename},
		{"write", w.content},
		{"append", w.content},
		{"execute", w.execute},
		{"wait", w.wait},
		{"deploy and start all", w.bulk},
		{"stop all", w.bulk},
		{"undeploy all", w.bulk},
		{"delete all", w.bulk},
		{"delete", w.bulk},
	} {
		if rest, ok := behind(b, part.words); ok {
			part.write(rest, len(w.before)-len(rest))
			return
		}
	}

	w.verbs(start)
}

// offerInstructions offers whole instructions that replace the text from an offset on, or only their verbs if text
// follows.
func (w *scriptWriter) verbs(start int) {
	w.over(start)
	bare := w.after != "" && w.Replace.End-w.Replace.Start < len(w.before)-start+len(w.after)
	for rank, i := range w.samples() {
		if w.repeats && (i.verb == "define" || i.verb == "repeat") {
			continue
		}

		if bare || i.text == "" {
			w.Word(rank, langquery.KindKeyword, i.verb, "", i.does)
			continue
		}

		w.Snippet(rank, langquery.KindKeyword, i.verb, i.does, i.text)
	}
}

// sample is a valid example of an instruction.
type sample struct{ verb, text, does string }

// samples returns the examples that are valid here, with existing instances and components.
func (w *scriptWriter) samples() (out []sample) {
	add := func(kind command.Kind, verb, text string) {
		out = append(out, sample{verb, text, locale.In(w.Language, instructions[kind])})
	}
	add(command.Define, "define", "define ${1:name} = ${2:value}")

	if c := w.creatable(); c != "" {
		add(command.Create, "create", "create "+c)
	}

	root := w.first(w.isRoot)
	machine := w.first(w.isMachine)
	any := w.first(nil)

	if root != "" {
		add(command.Replicate, "replicate", "replicate ${1:"+esc(root)+"} as ${2:"+w.beside(root)+"}")
	}

	if any != "" {
		for _, b := range bulks {
			out = append(out, sample{b.verb, b.verb + " ${1:" + esc(any) + "}", locale.In(w.Language, b.does)})
		}
		add(command.Change, "change status of", "change status of ${1:"+esc(any)+"} to ${2:deployed and started}")
		add(command.Rename, "rename", "rename ${1:"+esc(any)+"} as ${2:"+w.beside(any)+"}")
	}

	if machine != "" {
		target := "target-id"
		if ids := w.context().Targets; len(ids) > 0 {
			target = ids[0]
		}
		add(command.Associate, "associate", "associate ${1:"+esc(machine)+"} with ${2:"+esc(target)+"}")
	}

	if names := w.commandsBut(); len(names) > 0 {
		add(command.Execute, "execute", "execute ${1:"+esc(names[0])+"}")
	}

	add(command.Email, "email", "email ${1:ops@example.org} with ${2:Subject: Done\\\\nIt is done.}")
	add(command.Write, "write", "write ${1:text} into ${2:%TMP%/file}")
	add(command.Append, "append", "append ${1:text} into ${2:%TMP%/file}")
	add(command.Webhook, "webhook", "webhook with ${1:It is done.}")

	return append(out, w.controlSamples()...)
}

func esc(s string) string { return render.Escape(s) }

// firstPath returns the first path of an instance that satisfies a condition, or "" if there is none. A nil condition
// accepts all paths.
func (w *scriptWriter) first(ok func(path string) bool) string {
	for _, path := range w.state.Paths {
		if ok == nil || ok(path) {
			return path
		}
	}
	return ""
}

func (w *scriptWriter) isRoot(path string) bool { return strings.LastIndexByte(path, '/') == 0 }

func (w *scriptWriter) isMachine(path string) bool {
	c := w.graph.Component(w.state.Instances[path])
	return c != nil && w.graph.IsMachine(c)
}

// freeSiblingName returns a free name for a sibling of an instance, which is the same name with another number.
func (w *scriptWriter) beside(path string) string {
	slash := strings.LastIndexByte(path, '/')
	return w.free(path[:slash], path[slash+1:])
}

// freeName returns a name that is free below a path: the stem of name, followed by the smallest possible number.
func (w *scriptWriter) free(under, name string) string {
	stem := strings.TrimRight(name, "0123456789")
	for n := 1; ; n++ {
		if name := stem + strconv.Itoa(n); !w.knows(under + "/" + name) {
			return name
		}
	}
}

// createSnippet returns the arguments of an instruction that creates an instance, as a snippet, or "" if no instance
// can be created.
func (w *scriptWriter) creatable() string {
	for _, c := range w.graph.Roots() {
		return "${1:" + c.Name + "} as ${2:" + w.free("", strings.ToLower(c.Name)) + "}"
	}
	return ""
}

// offerPaths offers the instances that satisfy a condition, to replace the text typed since an offset.
func (w *scriptWriter) paths(at int, ok func(path string) bool) {
	w.over(at)

	for _, path := range w.state.Paths {
		if ok == nil || ok(path) {
			w.Word(1, langquery.KindInstance, path, w.state.Instances[path], "")
		}
	}

	for _, v := range w.state.Variables {
		path := "/" + v.Value
		switch {
		case v.Later && (v.Name == "EVENT_SCOPE" || (v.Name == "EVENT_INSTANCE" && ok == nil)):
			w.Word(0, langquery.KindVariable, "$("+v.Name+")", "", w.laterText(v.Name))
		case !v.Disabled && !v.Later && w.knows(path) && (ok == nil || ok(path)):
			w.Word(0, langquery.KindVariable, "/$("+v.Name+")", path, "")
		}
	}
}

// offerKeywordAfterPath offers a keyword with a possible continuation, if rest starts with the path of an instance.
func (w *scriptWriter) then(rest string, at int, word string, follow func(path string) string) {
	path := w.path(rest)
	if path == "" {
		return
	}

	w.over(at + len(path) + 1)
	w.joint(word, follow(w.resolve(path)))
}

// offerKeyword offers a keyword that connects two parts, with its continuation unless text follows the cursor.
func (w *scriptWriter) joint(word, follow string) {
	if doc := locale.In(w.Language, connectives[word]); w.after != "" || follow == "" {
		w.Word(0, langquery.KindKeyword, word, "", doc)
	} else {
		w.Snippet(0, langquery.KindKeyword, word, doc, word+" "+follow)
	}
}

func (w *scriptWriter) associate(rest string, at int) {
	if _, right, ok := divide(rest, "with", true); ok {
		w.over(at + right)
		for _, d := range w.definitions() {
			w.Word(0, langquery.KindTarget, d.id, d.handler, d.name)
		}
		return
	}

	w.paths(at, w.isMachine)
	target := "${1:target-id}"
	if ids := w.context().Targets; len(ids) > 0 {
		target = "${1:" + esc(ids[0]) + "}"
	}

	w.then(rest, at, "with", func(string) string { return target })
}

func (w *scriptWriter) change(rest string, at int) {
	if _, right, ok := divide(rest, "to", true); ok {
		w.over(at + right)
		for rank, s := range states {
			w.Word(rank, langquery.KindValue, s.words, s.name, locale.In(w.Language, s.means))
		}
		return
	}

	w.paths(at, nil)
	w.then(rest, at, "to", func(string) string { return "${1:deployed and started}" })
}

func (w *scriptWriter) replicate(rest string, at int) { w.copyAs(rest, at, w.isRoot) }

func (w *scriptWriter) rename(rest string, at int) { w.copyAs(rest, at, nil) }

// completePathAsName offers a path, the keyword "as", and a free name.
func (w *scriptWriter) copyAs(rest string, at int, ok func(string) bool) {
	if left, right, divided := divide(rest, "as", true); divided {
		if path := w.resolve(left); w.knows(path) {
			w.names(at+right, w.beside(path))
		}
		return
	}

	w.paths(at, ok)
	w.then(rest, at, "as", func(path string) string { return "${1:" + esc(w.beside(path)) + "}" })
}

// names offers a free name, and the variables that contain a name.
func (w *scriptWriter) names(at int, free string) {
	w.over(at)
	w.Word(0, langquery.KindInstance, free, "", "")
	for _, v := range w.state.Variables {
		if model.IsFlexID(v.Value) && !v.Disabled && !v.Later {
			w.Word(1, langquery.KindVariable, "$("+v.Name+")", v.Value, "")
		}
	}
}

func (w *scriptWriter) execute(rest string, at int) {
	if w.parameters(rest, at) {
		return
	}

	w.over(at)

	for _, name := range w.commandsBut() {
		s, _ := w.command(name)
		w.Word(0, langquery.KindCommand, name, s.file, w.summary(name))
	}
}

func (w *scriptWriter) content(rest string, at int) {
	if _, right, ok := divide(rest, "into", true); ok {
		w.over(at + right)
		w.Word(0, langquery.KindFolder, "%TMP%/", "", locale.In(w.Language, temporary))
		return
	}
	w.over(max(at, w.word()))
	w.joint("into", "${1:%TMP%/file}")
}

var temporary i18n.Text = "The folder for temporary files of the manager's machine."

// completeEmail offers the addresses that other scripts use, then the keyword before the message.
func (w *scriptWriter) email(rest string, at int) {
	if _, _, ok := divide(rest, "with", false); ok {
		return
	}

	w.over(max(at, w.word(), strings.LastIndexByte(w.before, ',')+1))

	for _, address := range w.addresses() {
		if !strings.Contains(rest, address) {
			w.Word(1, langquery.KindText, address, "", "")
		}
	}

	if rest == "" || render.IsBlank(rest[len(rest)-1]) || !strings.Contains(rest[max(0, w.word()-at):], "@") {
		w.joint("with", "${1:Subject: Done\\\\nIt is done.}")
	}
}

// webhook offers the keyword before the message.
func (w *scriptWriter) webhook(rest string, at int) {
	if _, _, ok := divide(rest, "with", false); !ok {
		w.over(max(at, w.word()))
		w.joint("with", "${1:It is done.}")
	}
}

// addresses returns the addresses in the scripts of the application, sorted.
func (w *scriptWriter) addresses() []string {
	all := map[string]bool{}
	for _, s := range w.commands() {
		for _, l := range s.Lines() {
			if l.Instruction == nil {
				continue
			}

			for _, to := range l.Instruction.To {
				if strings.Contains(to.Text, "@") && !strings.Contains(to.Text, "$(") {
					all[to.Text] = true
				}
			}
		}
	}

	return render.Sorted(all)
}

// completeBulk offers a path, or "instances of" with a component.
func (w *scriptWriter) bulk(rest string, at int) {
	if component, ok := behind(rest, "instances of"); ok {
		w.over(at + len(rest) - len(component))

		for _, c := range w.graph.Components() {
			rank := 1
			if n := w.countOf(c.Name); n > 0 {
				rank = 0
			}
			w.Word(rank, langquery.KindComponent, c.Name, w.graph.Installer(c), render.Prose(c.Doc))
		}

		return
	}

	w.paths(at, nil)
	all := locale.In(w.Language, connectives["instances"])
	switch components := w.graph.Components(); {
	case len(components) == 0:
	case w.after == "":
		w.Snippet(2, langquery.KindKeyword, "instances of", all, "instances of ${1:"+components[0].Name+"}")
	default:
		w.Word(2, langquery.KindKeyword, "instances of", "", all)
	}
}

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
type scriptCompleter struct {
	*scriptCursor
	*render.Items
	graph *model.Graph
	// firstInstances maps each component to its first instance. It is nil until first use.
	firstInstances map[string]string
	isRepeated     bool // the instruction is repeated
}

// Complete returns the valid completions at a place of a script. They refer to the application as it is after the
// instructions above.
func (Commands) Complete(snap langquery.Snapshot, file string, at int) langquery.Completion {
	p, ok := openScript(snap, file)
	if !ok {
		return langquery.Completion{}
	}

	at = render.Clamp(p.text, at)
	s, ok := p.cursorAt(at)
	if !ok {
		return langquery.Completion{}
	}

	comp := &scriptCompleter{
		scriptCursor: s,
		Items:        render.At(p.text, source.Span{Start: at, End: at}, at),
		graph:        snap.Result.App.Graph,
	}

	comp.collect()
	comp.Keep(comp.validator())
	return comp.Completion()
}

// validator returns a function that reports whether an item causes no new severe finding in the instruction.
func (comp *scriptCompleter) validator() func(langquery.Item) bool {
	line := comp.line.Whole
	if line.Start > comp.at || line.End < comp.at {
		line = source.Span{Start: comp.at, End: comp.at}
	}
	return newValidator(comp.text, line, func(text string) []diag.Code {
		return comp.state.Allows(comp.File, comp.commandContext(), text)
	})
}

// replaceFrom makes the next items replace the text from an offset of before to the end of the word at the cursor.
func (comp *scriptCompleter) replaceFrom(offset int) {
	comp.SetReplaceSpan(comp.text, comp.spanFrom(offset), comp.at)
}

// collect adds the items for the place of the cursor.
func (comp *scriptCompleter) collect() {
	if open := comp.openVariableStart(); open >= 0 {
		comp.completeVariable(open)
		return
	}

	start, ok := comp.completePrefixes()
	if !ok {
		return
	}

	b := comp.before[start:]
	for _, part := range []struct {
		words string
		write func(rest string, at int)
	}{
		{"associate", comp.completeAssociate},
		{"change status of", comp.completeChangeStatus},
		{"email", comp.completeEmail},
		{"webhook", comp.completeWebhook},
		{"define", comp.completeDefine},
		{"create", comp.completeCreate},
		{"replicate", comp.completeReplicate},
		{"rename", comp.completeRename},
		{"write", comp.completeWrite},
		{"append", comp.completeWrite},
		{"execute", comp.completeExecute},
		{"wait", comp.completeWait},
		{"deploy and start all", comp.completeBulk},
		{"stop all", comp.completeBulk},
		{"undeploy all", comp.completeBulk},
		{"delete all", comp.completeBulk},
		{"delete", comp.completeBulk},
	} {
		if rest, ok := cutKeywords(b, part.words); ok {
			part.write(rest, len(comp.before)-len(rest))
			return
		}
	}

	comp.offerInstructions(start)
}

// offerInstructions offers whole instructions that replace the text from an offset on, or only their verbs if text
// follows.
func (comp *scriptCompleter) offerInstructions(start int) {
	comp.replaceFrom(start)
	bare := comp.after != "" && comp.Replace.End-comp.Replace.Start < len(comp.before)-start+len(comp.after)
	for rank, i := range comp.samples() {
		if comp.isRepeated && (i.verb == "define" || i.verb == "repeat") {
			continue
		}

		if bare || i.text == "" {
			comp.Word(rank, langquery.KindKeyword, i.verb, "", i.doc)
			continue
		}

		comp.Snippet(rank, langquery.KindKeyword, i.verb, i.doc, i.text)
	}
}

// sample is a valid example of an instruction.
type sample struct{ verb, text, doc string }

// samples returns the examples that are valid here, with existing instances and components.
func (comp *scriptCompleter) samples() (out []sample) {
	add := func(kind command.Kind, verb, text string) {
		out = append(out, sample{verb, text, locale.In(comp.Language, instructionDocs[kind])})
	}
	add(command.Define, "define", "define ${1:name} = ${2:value}")

	if c := comp.createSnippet(); c != "" {
		add(command.Create, "create", "create "+c)
	}

	root := comp.firstPath(comp.isRoot)
	machine := comp.firstPath(comp.isMachine)
	any := comp.firstPath(nil)

	if root != "" {
		add(command.Replicate, "replicate",
			"replicate ${1:"+escapeSnippet(root)+"} as ${2:"+comp.freeSiblingName(root)+"}")
	}

	if any != "" {
		for _, b := range bulkInstructions {
			out = append(out, sample{
				b.verb, b.verb + " ${1:" + escapeSnippet(any) + "}", locale.In(comp.Language, b.does),
			})
		}
		add(command.Change, "change status of",
			"change status of ${1:"+escapeSnippet(any)+"} to ${2:deployed and started}")
		add(command.Rename, "rename", "rename ${1:"+escapeSnippet(any)+"} as ${2:"+comp.freeSiblingName(any)+"}")
	}

	if machine != "" {
		target := "target-id"
		if ids := comp.commandContext().Targets; len(ids) > 0 {
			target = ids[0]
		}
		add(command.Associate, "associate",
			"associate ${1:"+escapeSnippet(machine)+"} with ${2:"+escapeSnippet(target)+"}")
	}

	if names := comp.executableCommands(); len(names) > 0 {
		add(command.Execute, "execute", "execute ${1:"+escapeSnippet(names[0])+"}")
	}

	add(command.Email, "email", "email ${1:ops@example.org} with ${2:Subject: Done\\\\nIt is done.}")
	add(command.Write, "write", "write ${1:text} into ${2:%TMP%/file}")
	add(command.Append, "append", "append ${1:text} into ${2:%TMP%/file}")
	add(command.Webhook, "webhook", "webhook with ${1:It is done.}")

	return append(out, comp.controlSamples()...)
}

func escapeSnippet(s string) string { return render.Escape(s) }

// firstPath returns the first path of an instance that satisfies a condition, or "" if there is none. A nil condition
// accepts all paths.
func (comp *scriptCompleter) firstPath(ok func(path string) bool) string {
	for _, path := range comp.state.Paths {
		if ok == nil || ok(path) {
			return path
		}
	}
	return ""
}

func (comp *scriptCompleter) isRoot(path string) bool { return strings.LastIndexByte(path, '/') == 0 }

func (comp *scriptCompleter) isMachine(path string) bool {
	c := comp.graph.Component(comp.state.Instances[path])
	return c != nil && comp.graph.IsMachine(c)
}

// freeSiblingName returns a free name for a sibling of an instance, which is the same name with another number.
func (comp *scriptCompleter) freeSiblingName(path string) string {
	slash := strings.LastIndexByte(path, '/')
	return comp.freeName(path[:slash], path[slash+1:])
}

// freeName returns a name that is free below a path: the stem of name, followed by the smallest possible number.
func (comp *scriptCompleter) freeName(under, name string) string {
	stem := strings.TrimRight(name, "0123456789")
	for n := 1; ; n++ {
		if name := stem + strconv.Itoa(n); !comp.hasInstance(under + "/" + name) {
			return name
		}
	}
}

// createSnippet returns the arguments of an instruction that creates an instance, as a snippet, or "" if no instance
// can be created.
func (comp *scriptCompleter) createSnippet() string {
	for _, c := range comp.graph.Roots() {
		return "${1:" + c.Name + "} as ${2:" + comp.freeName("", strings.ToLower(c.Name)) + "}"
	}
	return ""
}

// offerPaths offers the instances that satisfy a condition, to replace the text typed since an offset.
func (comp *scriptCompleter) offerPaths(at int, ok func(path string) bool) {
	comp.replaceFrom(at)

	for _, path := range comp.state.Paths {
		if ok == nil || ok(path) {
			comp.Word(1, langquery.KindInstance, path, comp.state.Instances[path], "")
		}
	}

	for _, v := range comp.state.Variables {
		path := "/" + v.Value
		switch {
		case v.Later && (v.Name == "EVENT_SCOPE" || (v.Name == "EVENT_INSTANCE" && ok == nil)):
			comp.Word(0, langquery.KindVariable, "$("+v.Name+")", "", comp.describeRuntimeVariable(v.Name))
		case !v.Disabled && !v.Later && comp.hasInstance(path) && (ok == nil || ok(path)):
			comp.Word(0, langquery.KindVariable, "/$("+v.Name+")", path, "")
		}
	}
}

// offerKeywordAfterPath offers a keyword with a possible continuation, if rest starts with the path of an instance.
func (comp *scriptCompleter) offerKeywordAfterPath(rest string, at int, word string, follow func(path string) string) {
	path := comp.leadingPath(rest)
	if path == "" {
		return
	}

	comp.replaceFrom(at + len(path) + 1)
	comp.offerKeyword(word, follow(comp.resolveVariables(path)))
}

// offerKeyword offers a keyword that connects two parts, with its continuation unless text follows the cursor.
func (comp *scriptCompleter) offerKeyword(word, follow string) {
	if doc := locale.In(comp.Language, connectiveDocs[word]); comp.after != "" || follow == "" {
		comp.Word(0, langquery.KindKeyword, word, "", doc)
	} else {
		comp.Snippet(0, langquery.KindKeyword, word, doc, word+" "+follow)
	}
}

func (comp *scriptCompleter) completeAssociate(rest string, at int) {
	if _, right, ok := splitAtKeyword(rest, "with", true); ok {
		comp.replaceFrom(at + right)
		for _, d := range comp.targetDefinitions() {
			comp.Word(0, langquery.KindTarget, d.id, d.handler, d.name)
		}
		return
	}

	comp.offerPaths(at, comp.isMachine)
	target := "${1:target-id}"
	if ids := comp.commandContext().Targets; len(ids) > 0 {
		target = "${1:" + escapeSnippet(ids[0]) + "}"
	}

	comp.offerKeywordAfterPath(rest, at, "with", func(string) string { return target })
}

func (comp *scriptCompleter) completeChangeStatus(rest string, at int) {
	if _, right, ok := splitAtKeyword(rest, "to", true); ok {
		comp.replaceFrom(at + right)
		for rank, s := range requestableStates {
			comp.Word(rank, langquery.KindValue, s.words, s.name, locale.In(comp.Language, s.means))
		}
		return
	}

	comp.offerPaths(at, nil)
	comp.offerKeywordAfterPath(rest, at, "to", func(string) string { return "${1:deployed and started}" })
}

func (comp *scriptCompleter) completeReplicate(rest string, at int) {
	comp.completePathAsName(rest, at, comp.isRoot)
}

func (comp *scriptCompleter) completeRename(rest string, at int) {
	comp.completePathAsName(rest, at, nil)
}

// completePathAsName offers a path, the keyword "as", and a free name.
func (comp *scriptCompleter) completePathAsName(rest string, at int, ok func(string) bool) {
	if left, right, divided := splitAtKeyword(rest, "as", true); divided {
		if path := comp.resolveVariables(left); comp.hasInstance(path) {
			comp.offerNames(at+right, comp.freeSiblingName(path))
		}
		return
	}

	comp.offerPaths(at, ok)
	comp.offerKeywordAfterPath(rest, at, "as", func(path string) string {
		return "${1:" + escapeSnippet(comp.freeSiblingName(path)) + "}"
	})
}

// offerNames offers a free name, and the variables that contain a name.
func (comp *scriptCompleter) offerNames(at int, free string) {
	comp.replaceFrom(at)
	comp.Word(0, langquery.KindInstance, free, "", "")
	for _, v := range comp.state.Variables {
		if model.IsFlexID(v.Value) && !v.Disabled && !v.Later {
			comp.Word(1, langquery.KindVariable, "$("+v.Name+")", v.Value, "")
		}
	}
}

func (comp *scriptCompleter) completeExecute(rest string, at int) {
	if comp.offerParameters(rest, at) {
		return
	}

	comp.replaceFrom(at)

	for _, name := range comp.executableCommands() {
		s, _ := comp.command(name)
		comp.Word(0, langquery.KindCommand, name, s.file, comp.commandSummary(name))
	}
}

func (comp *scriptCompleter) completeWrite(rest string, at int) {
	if _, right, ok := splitAtKeyword(rest, "into", true); ok {
		comp.replaceFrom(at + right)
		comp.Word(0, langquery.KindFolder, "%TMP%/", "", locale.In(comp.Language, msgTempFolder))
		return
	}
	comp.replaceFrom(max(at, comp.lastWordStart()))
	comp.offerKeyword("into", "${1:%TMP%/file}")
}

var msgTempFolder i18n.Text = "The folder for temporary files of the manager's machine."

// completeEmail offers the addresses that other scripts use, then the keyword before the message.
func (comp *scriptCompleter) completeEmail(rest string, at int) {
	if _, _, ok := splitAtKeyword(rest, "with", false); ok {
		return
	}

	comp.replaceFrom(max(at, comp.lastWordStart(), strings.LastIndexByte(comp.before, ',')+1))

	for _, address := range comp.emailAddresses() {
		if !strings.Contains(rest, address) {
			comp.Word(1, langquery.KindText, address, "", "")
		}
	}

	if rest == "" || render.IsBlank(rest[len(rest)-1]) ||
		!strings.Contains(rest[max(0, comp.lastWordStart()-at):], "@") {
		comp.offerKeyword("with", "${1:Subject: Done\\\\nIt is done.}")
	}
}

// completeWebhook offers the keyword before the message.
func (comp *scriptCompleter) completeWebhook(rest string, at int) {
	if _, _, ok := splitAtKeyword(rest, "with", false); !ok {
		comp.replaceFrom(max(at, comp.lastWordStart()))
		comp.offerKeyword("with", "${1:It is done.}")
	}
}

// emailAddresses returns the addresses in the scripts of the application, sorted.
func (comp *scriptCompleter) emailAddresses() []string {
	all := map[string]bool{}
	for _, s := range comp.commands() {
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
func (comp *scriptCompleter) completeBulk(rest string, at int) {
	if component, ok := cutKeywords(rest, "instances of"); ok {
		comp.replaceFrom(at + len(rest) - len(component))

		for _, c := range comp.graph.Components() {
			rank := 1
			if n := comp.countInstances(c.Name); n > 0 {
				rank = 0
			}
			comp.Word(rank, langquery.KindComponent, c.Name, comp.graph.Installer(c), render.EscapeMarkdown(c.Doc))
		}

		return
	}

	comp.offerPaths(at, nil)
	all := locale.In(comp.Language, connectiveDocs["instances"])
	switch components := comp.graph.Components(); {
	case len(components) == 0:
	case comp.after == "":
		comp.Snippet(2, langquery.KindKeyword, "instances of", all, "instances of ${1:"+components[0].Name+"}")
	default:
		comp.Word(2, langquery.KindKeyword, "instances of", "", all)
	}
}

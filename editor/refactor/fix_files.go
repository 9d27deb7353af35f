package refactor

import (
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

// languageOf returns the folder and the extension of the language of a file.
func languageOf(r *load.Result, file string) (dir, ext string) {
	if strings.HasPrefix(file, projectPath(r, "instances")+"/") {
		return "instances", ".instances"
	}
	return "graph", ".graph"
}

// fixUnreachableFile offers to correct an import, to create the missing file, or to remove the import.
func fixUnreachableFile(s *fixSearch) {
	dir, ext := languageOf(s.Result, s.problem.Place.File)
	root := projectPath(s.Result, dir)
	location := s.textAt(s.problem.Place)
	missing := s.detail(diag.KindFile)

	var known []string
	for _, f := range s.filesOf(dir, ext) {
		if path.Join(root, f) != s.problem.Place.File {
			known = append(known, f)
		}
	}

	near := s.similarNames(location, known)
	for _, f := range known {
		if path.Base(f) == path.Base(location) && len(near) == 0 {
			near = append(near, f)
		}
	}

	var lines []source.Edit
	all := s.importsOfFile(root, missing)
	for _, at := range all {
		text := s.fileText(at.File)
		lines = append(lines, source.Edit{Place: source.Place{File: at.File, Span: wholeLines(text, at.Span)}})
	}

	for _, name := range near {
		var edits []source.Edit
		for _, at := range all {
			edits = append(edits, source.Edit{Place: at, With: name})
		}
		s.offer(diag.Say("Replace %s by %s", location, name), edits...)
	}

	if strings.HasPrefix(missing, root+"/") && !strings.Contains(location, "://") {
		s.offerFiles(diag.Say("Create %s", missing), []source.File{
			{Name: missing, Text: "# " + path.Base(missing) + "\n"},
		})
	}

	s.offer(diag.Say("Remove the import"), lines...)
}

// importsOfFile returns all places where a file is imported. They must be searched for, because a missing file is
// reported only once.
func (s *fixSearch) importsOfFile(root, file string) (found []source.Place) {
	for _, name := range slices.Sorted(maps.Keys(s.Result.Files)) {
		f := s.Result.Files[name]
		if f.Tree == nil || !strings.HasPrefix(name, root+"/") {
			continue
		}

		for at, chunk := range f.Tree.Chunks() {
			item := chunk.Item()
			if item.Kind() != syntax.Import || item.Name().Len() == 0 {
				continue
			}

			if location := syntax.Clean(item.Name().Of(chunk.Text())); path.Join(root, location) == file {
				found = append(found, source.Place{File: name, Span: item.Name().Shift(at)})
			}
		}
	}

	return found
}

// fixMissingEntryFile returns a finder that offers to name another entry file, or to create the missing file.
func fixMissingEntryFile(key, dir, ext string) func(*fixSearch) {
	return func(s *fixSearch) {
		e, ok := s.Result.Descriptor.Key(key)
		if !ok {
			return
		}

		at := source.Place{File: s.descriptorFile(), Span: e.ValueSpan}

		known := s.filesOf(dir, ext)
		near := s.similarNames(e.Value, known)
		if len(near) == 0 {
			near = firstN(known, maxSimilarFixes)
		}

		s.offerNames(at, near)
		name := projectPath(s.Result, dir, e.Value)
		if strings.HasPrefix(name, projectPath(s.Result, dir)+"/") {
			s.offerFiles(diag.Say("Create %s", name), []source.File{s.initialModelFile(name, ext)})
		}
	}
}

// initialModelFile returns a new graph file with a machine, or a new instances file with an instance of each root.
func (s *fixSearch) initialModelFile(name, ext string) source.File {
	if ext == ".graph" {
		return source.File{
			Name: name,
			Text: "# A machine.\nVM {\n\tinstaller: " + model.MachineInstaller + ";\n\texports: ip;\n}\n",
		}
	}

	text := "# What runs at first.\n"
	for _, root := range firstN(s.graph.Roots(), 1) {
		text += "instance of " + root.Name + " {\n\tname: " + strings.ToLower(root.Name) + ";\n"
		for _, v := range requiredVariables(s.graph, root) {
			text += "\t" + v + ": " + placeholder + ";\n"
		}
		text += "}\n"
	}

	return source.File{Name: name, Text: text}
}

// fixMissingGraph offers to create the graph that the descriptor names.
func fixMissingGraph(s *fixSearch) {
	entry := s.Result.App.Descriptor.GraphEntry
	if entry == "" || !strings.HasPrefix(projectPath(s.Result, "graph", entry), projectPath(s.Result, "graph")+"/") {
		entry = "main.graph"
	}

	name := projectPath(s.Result, "graph", entry)
	s.offerFiles(diag.Say("Create %s", name), []source.File{s.initialModelFile(name, ".graph")})
}

// fixMissingDescriptor offers to create a descriptor that names the existing files.
func fixMissingDescriptor(s *fixSearch) {
	text := "name = application\nversion = 1.0\ndsl-id = roboconf-1.0\ngraph-entry-point = " +
		likelyGraphEntry(s) + "\n"
	if len(s.filesOf("instances", ".instances")) > 0 {
		text += "instance-entry-point = " + s.likelyEntryFile("instances", ".instances", "model.instances") + "\n"
	}
	s.offerFiles(diag.Say("Create %s", s.descriptorFile()), []source.File{{Name: s.descriptorFile(), Text: text}})
}

// fixMissingInstances offers to create the missing folder of instances, or to remove the key.
func fixMissingInstances(s *fixSearch) {
	e, ok := s.Result.Descriptor.Key(load.KeyInstanceEntry)
	if !ok {
		return
	}

	name := projectPath(s.Result, "instances", e.Value)
	if strings.HasPrefix(name, projectPath(s.Result, "instances")+"/") {
		s.offerFiles(diag.Say("Create %s", name), []source.File{s.initialModelFile(name, ".instances")})
	}

	s.offerRemoveKey(diag.Say("Remove the key"), e)
}

// fixMisplacedFile offers to move a file to the folder of its language.
func fixMisplacedFile(s *fixSearch) {
	dir := "graph"
	if strings.EqualFold(path.Ext(s.problem.Place.File), ".instances") {
		dir = "instances"
	}

	to := projectPath(s.Result, dir, path.Base(s.problem.Place.File))
	s.offerMove(diag.Say("Move it to %s", to), s.problem.Place.File, to)
}

// fixUnimportedFile offers to make an instances file the entry file, if the descriptor names none.
func fixUnimportedFile(s *fixSearch) {
	dir, _ := languageOf(s.Result, s.problem.Place.File)
	location := strings.TrimPrefix(s.problem.Place.File, projectPath(s.Result, dir)+"/")

	if len(s.fixes) > 0 {
		return
	}

	if dir == "instances" && s.Result.App.Descriptor.InstanceEntry == "" {
		s.offerDescriptorKey(diag.Say("Make it the entry file of the instances"), load.KeyInstanceEntry, location)
	}
}

// fixExtension returns a finder that offers to give a file the extension that its folder requires.
func fixExtension(ext string) func(*fixSearch) {
	return func(s *fixSearch) {
		file := s.problem.Place.File
		bare := strings.TrimSuffix(file, path.Ext(file))
		if strings.HasSuffix(strings.ToLower(file), ".properties") && ext == ".measures" {
			bare = strings.TrimSuffix(bare, ".measures")
			ext := ".measures.properties"
			s.offerMove(diag.Say("Call it %s", path.Base(bare)+ext), file, bare+ext)
			return
		}

		s.offerMove(diag.Say("Call it %s", path.Base(bare)+ext), file, bare+ext)
	}
}

// fixWrongFileKind offers to remove the import of a file of the other language.
func fixWrongFileKind(s *fixSearch) {
	for _, r := range s.problem.Related {
		if f := s.Result.Files[r.Place.File]; f != nil && f.Tree != nil && !r.Place.IsZero() {
			s.offerRemoveLines(diag.Say("Remove the import"), r.Place)
		}
	}
}

// fixOutsideImport offers the normal path of a file that is inside the folder.
func fixOutsideImport(s *fixSearch) {
	dir, ext := languageOf(s.Result, s.problem.Place.File)
	location := s.textAt(s.problem.Place)
	for _, f := range s.filesOf(dir, ext) {
		if path.Base(f) == path.Base(location) {
			s.offerReplace(diag.Say("Import %s", f), s.problem.Place, f)
		}
	}
}

// fixAmbiguousRecipeEntry offers to rename the entry file of a recipe to main.graph.
func fixAmbiguousRecipeEntry(s *fixSearch) {
	s.offerMove(diag.Say("Call it %s", "main.graph"), s.problem.Place.File, projectPath(s.Result, "graph/main.graph"))
}

// fixMissingCommand offers to create the missing command, or to name an existing command.
func fixMissingCommand(s *fixSearch) {
	name := s.detail(diag.KindName)
	known := s.commandNames()
	if base := strings.TrimSuffix(path.Base(name), ".commands"); base != name && slices.Contains(known, base) {
		s.offerNames(s.problem.Place, []string{base})
	}

	s.offerNames(s.problem.Place, s.similarNames(name, known))

	if model.IsFlexID(name) {
		file := projectPath(s.Result, "commands", name+".commands")
		s.offerFiles(diag.Say("Create the command %s", name), []source.File{{Name: file, Text: "# " + name + "\n"}})
	}
}

func (s *fixSearch) commandNames() (found []string) {
	for _, f := range s.filesOf("commands", ".commands") {
		found = append(found, strings.TrimSuffix(path.Base(f), ".commands"))
	}
	return found
}

// fixCommandComponent offers to name an existing component in a command, or to declare the missing component.
func fixCommandComponent(s *fixSearch) {
	name := s.textAt(s.problem.Place)
	s.offerNames(s.problem.Place, s.similarNames(name, componentNames(s.graph.Components())))
	if o, ok := s.lastComponent(); ok && isDeclarable(name) {
		s.offerBlockAfter(diag.Say("Declare the component %s", name),
			o, name+" {", "installer: "+model.MachineInstaller+";")
	}
}

// fixDuplicateCommand offers to rename the second of two commands with the same name.
func fixDuplicateCommand(s *fixSearch) {
	dir, name := path.Split(s.problem.Place.File)
	bare := strings.TrimSuffix(name, path.Ext(name))
	known := s.commandNames()
	free := model.FreeName(bare, func(name string) bool { return slices.Contains(known, name) })
	s.offerMove(diag.Say("Call it %s", free+path.Ext(name)), s.problem.Place.File, dir+free+path.Ext(name))
}

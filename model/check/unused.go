package check

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/packages"
	"github.com/roboconf/workbench/model/textfile"
)

// checkUnusedExports reports variables that no component imports, that are not exported externally, and that no recipe
// or value uses. Reusable recipes are not checked, because they export for other applications.
func checkUnusedExports(s *checker, c *model.Component) (found []diag.Problem) {
	found = s.checkUnusedVariables(c.Name, &c.Origin, c.Exports, nil)
	if v, runs := packages.ProcessOf(c); runs && s.result.Images[c.Name] != nil { // roboconf add app reads it
		s.mustRecheck = true
		found = slices.DeleteFunc(found, func(p diag.Problem) bool { return p.Place == c.Place(v.Span) })
	}
	return found
}

func checkFacetUnusedExports(s *checker, f *model.Facet) []diag.Problem {
	return s.checkUnusedVariables(f.Name, &f.Origin, f.Exports, f)
}

// checkUnusedVariables reports the unused variables of a type. f is the type if it is a facet, and nil otherwise.
func (s *checker) checkUnusedVariables(
	owner string, o *model.Origin, list []model.Variable, f *model.Facet,
) (found []diag.Problem) {
	if s.fsys == nil || s.result.Recipe || s.result.Holes || len(list) == 0 {
		return nil
	}

	var family []*model.Component
	asked := s.graph.Asked(owner)
	for k := range list {
		v := &list[k]
		local := localName(owner, v.Name)
		if slices.Contains(asked, local) || slices.Contains(asked, "*") ||
			s.isImported(owner, local) || findOtherForm(owner, list, k) > k {
			continue
		}

		if family == nil {
			family = s.exportingComponents(owner, f)
			if family == nil {
				return nil // an orphan facet is reported itself
			}
		}

		if s.isImportedFromFamily(family, local) || s.isUsedByRecipes(family, local) || s.isReferenced(family, local) {
			continue
		}

		found = append(found, problemOnWord(diag.XUnusedExport, owner, o.Place(v.Span),
			detail(diag.KindVariable, model.FullName(owner, v.Name))))
	}

	return found
}

// localName returns the name of a variable without the prefix of its type (MOD-70).
func localName(owner, name string) string {
	if n := len(owner); len(name) > n && name[n] == '.' && name[:n] == owner {
		return name[n+1:]
	}
	return name
}

// exportingComponents returns the components that export the variables of a type. The result is valid until the next
// call.
func (s *checker) exportingComponents(owner string, f *model.Facet) []*model.Component {
	if f != nil {
		return s.graph.Members(f)
	}
	s.cache.family = append(s.cache.family[:0], s.graph.Component(owner))
	return append(s.cache.family, s.graph.Subs(s.cache.family[0])...)
}

// isImported reports whether an import, or an external export, uses a variable with this prefix.
func (s *checker) isImported(prefix, local string) bool {
	if s.graph.Imported(prefix, local) {
		return true
	}
	if s.isExportedExternally(prefix, local) {
		return true
	}

	return s.hasMisspeltImport(prefix)
}

// hasMisspeltImport reports whether an unknown import has this prefix or a similar one. That import is reported, and it
// may have meant any variable, so no variable is reported as unused. It may set mustRecheck as a side effect.
func (s *checker) hasMisspeltImport(prefix string) bool {
	if s.unknownPrefixes == nil {
		s.unknownPrefixes = map[string]bool{}
		for _, asking := range s.graph.Unresolved() {
			s.unknownPrefixes[asking.Import.Prefix] = true
		}
	}

	if s.unknownPrefixes[prefix] || s.isProbablyIntended(prefix) {
		s.mustRecheck = true
		return true
	}

	return false
}

// isImportedFromFamily reports whether the variable is imported with another prefix under which a family exports it:
// the names and facets of its members.
func (s *checker) isImportedFromFamily(family []*model.Component, local string) bool {
	for _, c := range family {
		for _, v := range s.graph.Exports(c) {
			n := len(v.Name) - len(local) - 1
			if n > 0 && v.Name[n] == '.' && v.Name[n+1:] == local && s.isImported(v.Name[:n], local) {
				return true
			}
		}
	}

	return false
}

// isUsedByRecipes reports whether a variable is used by the recipe of a member of the family, or of a component that
// may run below a member. It may set mustRecheck as a side effect.
func (s *checker) isUsedByRecipes(family []*model.Component, local string) bool {
	r := getRecipeChecker(s)
	for _, c := range family {
		dir, ok := r.folderOf(c)
		if !ok {
			continue
		}

		policy := s.graph.Policy(c.Name)
		// The readiness check uses these variables.
		checked := (local == "ip" || local == "port") && (policy.Service() || policy.Image)
		if checked || s.recipeUsesName(r, dir, s.graph.Installer(c), local, false) {
			return true
		}
	}

	s.mustRecheck = true // the result depends on recipes of other components

	for _, c := range family {
		if s.descendantRecipeMentions(r, c, "ANCESTOR_"+mangleName(c.Name)+"_"+mangleName(local)) {
			return true
		}
	}

	return false
}

// descendantRecipeMentions reports whether the recipe of a component that may be deployed on c, directly or indirectly,
// contains a word.
func (s *checker) descendantRecipeMentions(r *recipeChecker, c *model.Component, word string) bool {
	seen := map[*model.Component]bool{c: true}
	for todo := s.graph.Children(c); len(todo) > 0; {
		child := todo[0]
		todo = todo[1:]
		if seen[child] {
			continue
		}

		seen[child] = true

		if dir, ok := r.folderOf(child); ok && s.folderMentions(r, dir, searchWord{word: word}) {
			return true
		}

		todo = append(todo, s.graph.Children(child)...)
	}

	return false
}

// checkUnusedImports reports imports that the recipes of the component do not use. Machines, and installers without
// recipe files, import only to order the starts.
func checkUnusedImports(s *checker, c *model.Component) (found []diag.Problem) {
	if s.fsys == nil || len(c.Imports) == 0 || s.result.Holes {
		return nil
	}

	var answers []prefixUsage
	for _, i := range c.Imports {
		if !i.External && !s.graph.Exported(i) {
			s.mustRecheck = true // The import is misspelt, which is reported elsewhere.
			continue
		}

		k := 0
		for k < len(answers) && answers[k].prefix != i.Prefix {
			k++
		}

		if k == len(answers) {
			answers = append(answers, prefixUsage{i.Prefix, s.usesPrefix(c, i.Prefix)})
		}

		if answers[k].used {
			continue
		}

		p := problemOnWord(diag.XUnusedImport, c.Name, c.Place(i.Span), detail(diag.KindVariable, i.Full()))
		p.Fixes = s.removeListEntryFix(diag.Say("Remove %s", i.Full()), p.Place)
		found = append(found, p)
	}

	return dropOverlappingFixes(found)
}

type prefixUsage struct {
	prefix string
	used   bool
}

// usesPrefix reports whether the recipe of c, or of a component that extends it, uses a prefix. It is true if there is
// no recipe.
func (s *checker) usesPrefix(c *model.Component, prefix string) bool {
	r := getRecipeChecker(s)
	looked := false
	for _, member := range s.exportingComponents(c.Name, nil) {
		dir, ok := r.folderOf(member)
		installer := s.graph.Installer(member)
		if !ok || len(r.files[dir]) == 0 || strings.EqualFold(installer, model.MachineInstaller) ||
			strings.EqualFold(installer, "logger") {
			continue
		}

		if policy := s.graph.Policy(member.Name); policy.Service() || policy.Image {
			return true // its program gets the environment, and may not be a file of the recipe
		}

		looked = true

		if s.recipeUsesName(r, dir, installer, prefix, true) ||
			s.folderMentions(r, dir, searchWord{word: "importLists"}) ||
			s.folderMentions(r, dir, searchWord{word: "ROBOCONF_CONTEXT_FILE"}) {
			return true
		}
	}

	return !looked
}

// recipeUsesName reports whether a recipe contains a name in the form of its installer: in lower case for Puppet
// (PL-52), otherwise unchanged, or without the characters that a variable cannot have (PL-38).
func (s *checker) recipeUsesName(r *recipeChecker, dir, installer, name string, isPrefix bool) bool {
	word := mangleName(name)
	if strings.EqualFold(installer, "puppet") {
		return s.folderMentions(r, dir, searchWord{strings.ToLower(word), isPrefix})
	}
	return s.folderMentions(r, dir, searchWord{word, isPrefix}) ||
		(word != name && s.folderMentions(r, dir, searchWord{name, isPrefix}))
}

// searchWord is a word to search for in recipes. If isPrefix is true, the identifier may continue with "_", because a
// prefix is followed by an index and a variable (PL-35). Otherwise the word may end an identifier after "_".
type searchWord struct {
	word     string
	isPrefix bool
}

// maxSearchedFileSize is the maximum size of a recipe file that is searched. Larger files count as using everything.
const maxSearchedFileSize = 1 << 20

// folderMentions reports whether a file of a recipe folder contains a word. A file that cannot be read may contain any
// word.
func (s *checker) folderMentions(r *recipeChecker, dir string, m searchWord) bool {
	if o := s.result.Overlays[dir]; o != nil && (o.Source != "" || o.Installer != "") {
		return true // its program is not searched, and an installer may rename the variables
	}

	for n := range r.files[dir] {
		if text, ok := s.folderFileText(r, dir, n); !ok || len(text) > maxSearchedFileSize || m.occursIn(text) {
			return true
		}
	}

	return false
}

// folderFileText returns the text of the nth file in a recipe folder, or false if the file cannot be read. The texts of
// the last folder are cached, because several rules need them.
func (s *checker) folderFileText(r *recipeChecker, dir string, n int) (text string, ok bool) {
	t := &s.cache
	if t.lastFolder != dir {
		t.lastFolder = dir
		t.lastFolderTexts = t.lastFolderTexts[:0]
	}

	for len(t.lastFolderTexts) <= n {
		text, err := s.readRecipeText(r.path(dir, r.files[dir][len(t.lastFolderTexts)]))
		t.lastFolderTexts = append(t.lastFolderTexts, recipeText{text, err == nil})
	}

	return t.lastFolderTexts[n].text, t.lastFolderTexts[n].readable
}

type recipeText struct {
	text     string
	readable bool
}

// readRecipeText returns the text of a recipe file. A text that does not come from a snapshot is kept for this check.
func (s *checker) readRecipeText(name string) (string, error) {
	if snapshot, ok := s.fsys.(load.Snapshot); ok {
		if text, ok := snapshot.Text(name); ok {
			return text, nil
		}
	}

	if text, known := s.cache.texts[name]; known {
		return text, nil
	}

	text, _, err := textfile.Read(s.fsys, name)
	if err != nil {
		return "", err
	}

	if s.cache.texts == nil {
		s.cache.texts = make(map[string]string)
	}

	s.cache.texts[name] = text
	return text, nil
}

// occursIn reports whether a text contains the word, alone or as the part of an identifier that a recipe would use.
func (m searchWord) occursIn(text string) bool {
	for from := 0; ; {
		at := strings.Index(text[from:], m.word)
		if at < 0 {
			return false
		}

		at += from
		end := at + len(m.word)
		if m.fitsBetween(byteBefore(text, at), byteAfter(text, end)) {
			return true
		}

		from = at + 1
	}
}

// fitsBetween reports whether the bytes before and after an occurrence of the word make it a match.
func (m searchWord) fitsBetween(before, after byte) bool {
	if m.isPrefix {
		return !isWordByte(before) && (!isWordByte(after) || after == '_')
	}
	return (!isWordByte(before) || before == '_') && !isWordByte(after)
}

func byteBefore(text string, at int) byte {
	if at == 0 {
		return ' '
	}
	return text[at-1]
}

func byteAfter(text string, at int) byte {
	if at == len(text) {
		return ' '
	}
	return text[at]
}

func isWordByte(c byte) bool {
	return c == '_' || ('0' <= c && c <= '9') || ('a' <= c && c <= 'z') || ('A' <= c && c <= 'Z')
}

// mangleName returns a name as recipes see it: each run of invalid characters becomes one underscore (PL-38).
func mangleName(name string) string {
	plain := true
	for i := range len(name) {
		plain = plain && isWordByte(name[i])
	}

	if plain {
		return name
	}

	var b strings.Builder
	for i := range len(name) {
		switch {
		case isWordByte(name[i]):
			b.WriteByte(name[i])
		case i == 0 || isWordByte(name[i-1]):
			b.WriteByte('_')
		}
	}

	return b.String()
}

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

// unusedExports reports variables that no component imports, that are not exported externally, and that no recipe or
// value uses.
// Reusable recipes are not checked, because they export for other applications.
func unusedExports(s *subject, c *model.Component) (found []diag.Problem) {
	found = s.unusedVariables(c.Name, &c.Origin, c.Exports, nil)
	if v, runs := packages.ProcessOf(c); runs && s.result.Images[c.Name] != nil { // roboconf add app reads it
		s.again = true
		found = slices.DeleteFunc(found, func(p diag.Problem) bool { return p.Place == c.Place(v.Span) })
	}
	return found
}

func facetUnusedExports(s *subject, f *model.Facet) []diag.Problem {
	return s.unusedVariables(f.Name, &f.Origin, f.Exports, f)
}

// checkUnusedVariables reports the unused variables of a type. f is the type if it is a facet, and nil otherwise.
func (s *subject) unusedVariables(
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
			s.imported(owner, local) || twin(owner, list, k) > k {
			continue
		}

		if family == nil {
			family = s.family(owner, f)
			if family == nil {
				return nil // an orphan facet is reported itself
			}
		}

		if s.importedFrom(family, local) || s.usedByRecipes(family, local) || s.referredTo(family, local) {
			continue
		}

		found = append(found, onWord(diag.XUnusedExport, owner, o.Place(v.Span),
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

// family returns the components that export the variables of a type. The result is valid until the next call.
func (s *subject) family(owner string, f *model.Facet) []*model.Component {
	if f != nil {
		return s.graph.Members(f)
	}
	s.shared.family = append(s.shared.family[:0], s.graph.Component(owner))
	return append(s.shared.family, s.graph.Subs(s.shared.family[0])...)
}

// imported reports whether an import, or an external export, uses a variable with this prefix.
func (s *subject) imported(prefix, local string) bool {
	if s.graph.Imported(prefix, local) {
		return true
	}
	if s.exportedOutside(prefix, local) {
		return true
	}

	return s.misspelt(prefix)
}

// hasMisspeltImport reports whether an unknown import has this prefix or a similar one. That import is reported, and it
// may have meant any variable, so no variable is reported as unused.
func (s *subject) misspelt(prefix string) bool {
	if s.wrongPrefixes == nil {
		s.wrongPrefixes = map[string]bool{}
		for _, asking := range s.graph.Unresolved() {
			s.wrongPrefixes[asking.Import.Prefix] = true
		}
	}

	if s.wrongPrefixes[prefix] || s.meant(prefix) {
		s.again = true
		return true
	}

	return false
}

// importedFrom reports whether the variable is imported with another prefix under which a family exports it: the names
// and facets of its members.
func (s *subject) importedFrom(family []*model.Component, local string) bool {
	for _, c := range family {
		for _, v := range s.graph.Exports(c) {
			n := len(v.Name) - len(local) - 1
			if n > 0 && v.Name[n] == '.' && v.Name[n+1:] == local && s.imported(v.Name[:n], local) {
				return true
			}
		}
	}

	return false
}

// isUsedByRecipes reports whether a variable is used by the recipe of a member of the family, or of a component that
// may run below a member.
func (s *subject) usedByRecipes(family []*model.Component, local string) bool {
	r := openRecipes(s)
	for _, c := range family {
		dir, ok := r.folderOf(c)
		if !ok {
			continue
		}

		policy := s.graph.Policy(c.Name)
		// The readiness check uses these variables.
		checked := (local == "ip" || local == "port") && (policy.Service() || policy.Image)
		if checked || s.speaksOf(r, dir, s.graph.Installer(c), local, false) {
			return true
		}
	}

	s.again = true // the result depends on recipes of other components

	for _, c := range family {
		if s.below(r, c, "ANCESTOR_"+mangled(c.Name)+"_"+mangled(local)) {
			return true
		}
	}

	return false
}

// descendantRecipeMentions reports whether the recipe of a component that may be deployed on c, directly or indirectly,
// contains a word.
func (s *subject) below(r *recipes, c *model.Component, word string) bool {
	seen := map[*model.Component]bool{c: true}
	for todo := s.graph.Children(c); len(todo) > 0; {
		child := todo[0]
		todo = todo[1:]
		if seen[child] {
			continue
		}

		seen[child] = true

		if dir, ok := r.folderOf(child); ok && s.mentions(r, dir, mention{word: word}) {
			return true
		}

		todo = append(todo, s.graph.Children(child)...)
	}

	return false
}

// unusedImports reports imports that the recipes of the component do not use. Machines, and installers without recipe
// files, import only to order the starts.
func unusedImports(s *subject, c *model.Component) (found []diag.Problem) {
	if s.fsys == nil || len(c.Imports) == 0 || s.result.Holes {
		return nil
	}

	var answers []prefixAnswer
	for _, i := range c.Imports {
		if !i.External && !s.graph.Exported(i) {
			s.again = true // The import is misspelt, which is reported elsewhere.
			continue
		}

		k := 0
		for k < len(answers) && answers[k].prefix != i.Prefix {
			k++
		}

		if k == len(answers) {
			answers = append(answers, prefixAnswer{i.Prefix, s.usesPrefix(c, i.Prefix)})
		}

		if answers[k].used {
			continue
		}

		p := onWord(diag.XUnusedImport, c.Name, c.Place(i.Span), detail(diag.KindVariable, i.Full()))
		p.Fixes = s.dropEntry(diag.Say("Remove %s", i.Full()), p.Place)
		found = append(found, p)
	}

	return onlyOne(found)
}

type prefixAnswer struct {
	prefix string
	used   bool
}

// usesPrefix reports whether the recipe of c, or of a component that extends it, uses a prefix. It is true if there is
// no recipe.
func (s *subject) usesPrefix(c *model.Component, prefix string) bool {
	r := openRecipes(s)
	looked := false
	for _, member := range s.family(c.Name, nil) {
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

		if s.speaksOf(r, dir, installer, prefix, true) ||
			s.mentions(r, dir, mention{word: "importLists"}) ||
			s.mentions(r, dir, mention{word: "ROBOCONF_CONTEXT_FILE"}) {
			return true
		}
	}

	return !looked
}

// speaksOf reports whether a recipe contains a name in the form of its installer: in lower case for Puppet (PL-52),
// otherwise unchanged, or without the characters that a variable cannot have (PL-38).
func (s *subject) speaksOf(r *recipes, dir, installer, name string, start bool) bool {
	word := mangled(name)
	if strings.EqualFold(installer, "puppet") {
		return s.mentions(r, dir, mention{strings.ToLower(word), start})
	}
	return s.mentions(r, dir, mention{word, start}) || (word != name && s.mentions(r, dir, mention{name, start}))
}

// searchWord is a word to search for in recipes. If isPrefix is true, the identifier may continue with "_", because a
// prefix is followed by an index and a variable (PL-35). Otherwise the word may end an identifier after "_".
type mention struct {
	word  string
	start bool
}

// maxRead is the maximum size of a recipe file that is searched. Larger files count as using everything.
const maxRead = 1 << 20

// mentions reports whether a file of a recipe folder contains a word. A file that cannot be read may contain any word.
func (s *subject) mentions(r *recipes, dir string, m mention) bool {
	if o := s.result.Overlays[dir]; o != nil && (o.Source != "" || o.Installer != "") {
		return true // its program is not searched, and an installer may rename the variables
	}

	for n := range r.files[dir] {
		if text, ok := s.opened(r, dir, n); !ok || len(text) > maxRead || m.in(text) {
			return true
		}
	}

	return false
}

// folderFileText returns the text of the nth file in a recipe folder, or false if the file cannot be read. The texts of
// the last folder are cached, because several rules need them.
func (s *subject) opened(r *recipes, dir string, n int) (text string, ok bool) {
	t := &s.shared
	if t.opened != dir {
		t.opened = dir
		t.inside = t.inside[:0]
	}

	for len(t.inside) <= n {
		text, err := s.recipeText(r.path(dir, r.files[dir][len(t.inside)]))
		t.inside = append(t.inside, recipeText{text, err == nil})
	}

	return t.inside[n].text, t.inside[n].readable
}

type recipeText struct {
	text     string
	readable bool
}

// recipeText returns the text of a recipe file. A text that does not come from a snapshot is kept for this check.
func (s *subject) recipeText(name string) (string, error) {
	if snapshot, ok := s.fsys.(load.Snapshot); ok {
		if text, ok := snapshot.Text(name); ok {
			return text, nil
		}
	}

	if text, known := s.shared.texts[name]; known {
		return text, nil
	}

	text, _, err := textfile.Read(s.fsys, name)
	if err != nil {
		return "", err
	}

	if s.shared.texts == nil {
		s.shared.texts = make(map[string]string)
	}

	s.shared.texts[name] = text
	return text, nil
}

// in reports whether a text contains the word, alone or as the part of an identifier that a recipe would use.
func (m mention) in(text string) bool {
	for from := 0; ; {
		at := strings.Index(text[from:], m.word)
		if at < 0 {
			return false
		}

		at += from
		end := at + len(m.word)
		if m.fits(byteBefore(text, at), byteAfter(text, end)) {
			return true
		}

		from = at + 1
	}
}

// fitsBetween reports whether the bytes before and after an occurrence of the word make it a match.
func (m mention) fits(before, after byte) bool {
	if m.start {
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

// mangled returns a name as recipes see it: each run of invalid characters becomes one underscore (PL-38).
func mangled(name string) string {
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

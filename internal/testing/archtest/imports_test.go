package archtest

import (
	"path"
	"slices"
	"strings"
	"testing"
)

func TestImportsGoDown(t *testing.T) {
	reached := closure(ours(t))
	for _, p := range ours(t) {
		rule, known := ruleOf(p.Name)
		if !known {
			t.Errorf("%s has no rule: add one to mayReach, with the reason (ARCHITECTURE.md has the arrows)", p.Name)
			continue
		}

		reach := rule.reach + " model/debian model/scalar internal/i18n"
		if !slices.Contains(deterministic, p.Name) {
			reach += " " + system
		}

		for _, other := range reached[p.Name] {
			if !allowed(reach, other) {
				t.Errorf("%s reaches %s (%s): %s", p.Name, other, chain(ours(t), p.Name, other), rule.reason)
			}
		}
	}
}

// The simulator runs the state machines of runtime, so an import of it would be a cycle between the two parts.
func TestRuntimeDoesNotImportTheSimulator(t *testing.T) {
	for name, f := range goFiles(t) {
		for _, i := range f.Imports {
			imported := short(strings.Trim(i.Path.Value, `"`))
			if strings.HasPrefix(name, "runtime/") && allowed("simulator/...", imported) {
				t.Errorf("%s imports %s: pass it in from cmd, or move the test", name, imported)
			}
		}
	}
}

func TestInternalIsBelowItsUsers(t *testing.T) {
	for name, reached := range closure(ours(t)) {
		if !within(name, "internal") || within(name, "internal/testing") {
			continue
		}

		for _, other := range reached {
			if !outside(other) && !allowed("internal/... model/...", other) {
				t.Errorf("%s reaches %s: move it beside its users", name, other)
			}
		}
	}
}

func TestNobodyImportsACommand(t *testing.T) {
	for _, p := range ours(t) {
		for _, path := range p.Imports {
			own := within(p.Name, "cmd/roboconf") && within(short(path), "cmd/roboconf/internal")
			if strings.HasPrefix(short(path), "cmd/") && !own {
				t.Errorf("%s imports %s: commands wire everything, nothing stands on them", p.Name, short(path))
			}
		}
	}
}

func TestNoPackageIsCalledAfterNothing(t *testing.T) {
	for _, p := range ours(t) {
		last := p.Name[strings.LastIndex(p.Name, "/")+1:]
		if slices.Contains([]string{"utils", "util", "common", "types", "core", "runtime", "helpers", "misc"}, last) {
			t.Errorf("%s: a package is named after what it gives; this name must be renamed at nearly every import",
				p.Name)
		}
	}
}

func TestRulesAreOfPackagesThatExist(t *testing.T) {
	seen := map[string]bool{}
	for _, rule := range mayReach {
		if !slices.ContainsFunc(ours(t), func(p pkg) bool { return allowed(rule.pkg, p.Name) }) {
			t.Errorf("mayReach has a rule for %s, which does not exist", rule.pkg)
		}
		if seen[rule.pkg] {
			t.Errorf("mayReach has two rules for %s", rule.pkg)
		}
		seen[rule.pkg] = true
	}
}

// ruleOf finds the rule of a package: its own, else that of the nearest folder.
func ruleOf(name string) (rule importRule, known bool) {
	for pattern, dir := name, name; pattern != "./..."; pattern, dir = dir+"/...", path.Dir(dir) {
		if i := slices.IndexFunc(mayReach, func(r importRule) bool { return r.pkg == pattern }); i >= 0 {
			return mayReach[i], true
		}
	}
	return rule, false
}

// allowed reports whether one of the words of reach covers a path.
func allowed(reach, path string) bool {
	return slices.ContainsFunc(strings.Fields(reach), func(word string) bool {
		if dir, below := strings.CutSuffix(word, "/..."); below {
			return path == dir || strings.HasPrefix(path, dir+"/")
		}
		return path == word || (outside(word) && strings.HasPrefix(path, word+"/"))
	})
}

func outside(path string) bool {
	return strings.Contains(strings.Split(path, "/")[0], ".")
}

func short(path string) string { return strings.TrimPrefix(path, module+"/") }

// closure gives what each package of ours reaches: ours by name, the first package of another module, no standard
// library.
func closure(all []pkg) map[string][]string {
	direct := map[string][]string{}
	for _, p := range all {
		for _, path := range p.Imports {
			if outside(path) {
				direct[p.Name] = append(direct[p.Name], short(path))
			}
		}
	}

	reached := map[string][]string{}
	for _, p := range all {
		seen := map[string]bool{p.Name: true}
		for todo := slices.Clone(direct[p.Name]); len(todo) > 0; todo = todo[1:] {
			if !seen[todo[0]] {
				seen[todo[0]] = true
				todo = append(todo, direct[todo[0]]...)
				reached[p.Name] = append(reached[p.Name], todo[0])
			}
		}
		slices.Sort(reached[p.Name])
	}

	return reached
}

// chain shows a way from one package to what it reaches.
func chain(all []pkg, from, to string) string {
	before := map[string]string{from: ""}
	for todo := []string{from}; len(todo) > 0; todo = todo[1:] {
		i := slices.IndexFunc(all, func(p pkg) bool { return p.Name == todo[0] })
		if i < 0 {
			continue
		}

		for _, path := range all[i].Imports {
			if _, seen := before[short(path)]; !seen {
				before[short(path)] = todo[0]
				todo = append(todo, short(path))
			}
		}
	}

	way := to
	for at := before[to]; at != ""; at = before[at] {
		way = at + " -> " + way
	}

	return way
}

// Templates of the standard library call methods by name. Then the linker keeps all methods of all packages: 35 MB more
// for the SDK of one cloud.
func TestNobodyCallsMethodsByName(t *testing.T) {
	for _, p := range ours(t) {
		if slices.Contains(p.Imports, "text/template") || slices.Contains(p.Imports, "html/template") {
			t.Errorf("%s imports a template package of the standard library; use runtime/plugin/mustache", p.Name)
		}
	}
}

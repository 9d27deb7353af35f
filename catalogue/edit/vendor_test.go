package edit

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/roboconf/workbench/catalogue"
	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/packages"
)

func TestTheHighestMinimumWins(t *testing.T) {
	p := newProject(t)
	p.change(p.add(p.publish("lib", "lib", "1.1.0", "")))
	p.publish("lib", "lib", "1.3.0", "")
	p.change(p.add(p.publish("a", "a", "1.0.0", "lib 1.0, base 1.0")))
	p.has("packages.lock", "lib 1.1.0 ../lib - sha256:", "base 1.")
	p.contains(p.change(p.add(p.publish("b", "b", "1.0.0", "lib 1.2"))),
		"lib goes from 1.1.0 to 1.3.0, because b", "run as root")
	p.has("packages/lib/package.properties", "1.3.0")

	p.refuses(p.add(p.publish("c", "c", "1.0.0", "lib 1.4")), "c 1.0.0 requires lib 1.4.0: ../lib has lib 1.3.0")
	p.refuses(p.add(p.publish("c", "c", "1.0.0", "lib 2.0")),
		"c 1.0.0 (../c) requires lib 2.0.0", "lib 1.3.0 (../lib), which a 1.0.0 (../a) requires")
	p.refuses(p.add(p.publish("c", "c", "1.0.0", "other 1.0")),
		"requires other 1.0.0: the program has no package other")
	p.refuses(p.add(p.publish("c", "c", "1.0.0", "other 1.0 ../ops.git")), "a path that leaves the package")
	p.refuses(p.upgrade(p.publish("lib2", "lib", "2.0.0", "")),
		"a 1.0.0 (../a) requires lib 1.0.0", "lib 2.0.0 (../lib2)")
	p.refuses(p.add(p.publish("lib2", "lib", "2.0.0", "")), "has lib 1.3.0 from ../lib", "packages upgrade ../lib2")
	p.refuses(remove("lib"), "needs lib, which a 1.0.0 (../a) requires")
}

func TestALockedVersionNeverChanges(t *testing.T) {
	p := newProject(t)
	p.change(p.add(p.publish("a", "a", "1.0.0", "", "README.md", "one")))

	changed := p.publish("a", "a", "1.0.0", "", "README.md", "two")
	p.refuses(p.add(changed), "a 1.0.0 from ../a has other content than the one in packages.lock")
	p.refuses(p.upgrade(), "other content")
	p.write("packages/a/README.md", "edited")
	p.refuses(func(d *Draft) error { return d.Restore(t.Context(), "a") }, "other content")
}

func TestOneTypeNameTwiceNamesBothOrigins(t *testing.T) {
	p := newProject(t)
	const graph = "facet search {\n}\n"
	p.change(p.add(p.publish("a", "a", "1.0.0", "", graphFile, graph)))
	p.refuses(p.add(p.publish("b", "b", "1.0.0", "", graphFile, graph)),
		"packages/a/graph/main.graph:1", "packages/b/graph/main.graph:1")
}

func searchFiles(exports, page string) []string {
	return []string{
		graphFile, "Search {\n\tinstaller: script;\n\texports: " + exports + ";\n}\n",
		"graph/Search/recipe.properties", "run = serve $port\n",
		"graph/Search/templates/search.conf", page,
		"example.instances",
		"instance of Machine {\n\tname: search;\n\n\tinstance of Search {\n\t\tname: server;\n\t}\n}\n",
	}
}

func TestUpgradeSaysWhatChanges(t *testing.T) {
	p := newProject(t)
	p.change(p.add(p.publish("s", "search", "1.0.0", "", searchFiles("port = 1, old = a", "one\n")...)))
	p.write("graph/Search/templates/search.conf", "mine\n")
	p.publish("s", "search", "1.0.1", "", "README.md", "a page\n")
	p.contains(p.change(p.upgrade()), "search 1.0.0 -> 1.0.1", "!restarts", "!hides")

	p.publish("s", "search", "1.1.0", "", searchFiles("port = 2, fresh = b", "two\n")...)
	c, err := p.draft(p.upgrade(builtin("search")))
	if err != nil {
		t.Fatal(err)
	}
	p.contains(c.Diff(), "+++ b/packages/search/graph/Search/templates/search.conf\n@@ -1 +1 @@\n-one\n+two\n")
	p.contains(p.change(p.upgrade()), `Search.port changes from "1" to "2"`, "Search.old is gone", `Search.fresh = "b"`,
		"your graph/Search/templates/search.conf hides packages/search/graph/Search/templates/search.conf",
		"restarts or reloads /search/server,")

	p.publish("s", "search", "2.0.0", "")
	p.contains(p.change(p.upgrade()), "stays at 1.1.0", "packages upgrade search@2.0.0")
	major := builtin("search")
	major.Tag = "2.0.0"
	p.contains(p.change(p.upgrade(major)), "may not read the data of 1.1.0")
}

func TestAnEditWarnsAndBlocksTheUpgrade(t *testing.T) {
	p := newProject(t)
	p.change(p.add(p.publish("s", "search", "1.0.0", "", searchFiles("port = 1", "one\n")...)))
	p.write("packages/search/graph/Search/templates/more.conf", "mine")
	if _, found := check.Dir(os.DirFS(p.dir), load.Options{}); len(found) != 1 || found[0].Code != diag.XPackageEdited {
		t.Errorf("the findings are %v", found)
	}
	p.refuses(p.upgrade(p.publish("next", "search", "1.1.0", "")),
		"packages/search was edited", "packages restore search")
	p.change(func(d *Draft) error { return d.Restore(t.Context(), "search") })

	if err := os.RemoveAll(filepath.Join(p.dir, "packages")); err != nil {
		t.Fatal(err)
	}
	p.change(func(d *Draft) error { return d.Restore(t.Context(), "search") })
	p.has("packages/search/graph/Search/templates/search.conf", "one")
}

func TestTheTestsOfAPackageAreNotCopied(t *testing.T) {
	p := newProject(t)
	ref := p.publish("a", "a", "1.0.0", "", "tests/notes.txt", "for the author")
	p.change(p.add(ref))
	p.has("packages/.gitattributes", "linguist-generated")
	if _, err := os.Stat(filepath.Join(p.dir, "packages/a/tests")); err == nil {
		t.Error("the tests were copied")
	}

	// Earlier versions copied the tests, and locked the checksum of all files.
	whole, err := catalogue.Fetch(t.Context(), ref, p.dir)
	if err != nil {
		t.Fatal(err)
	}
	locked := whole.Locked()
	locked.Sum = whole.Sum
	p.write("packages/a/tests/notes.txt", "for the author", packages.LockFile, packages.Lock{locked}.String())

	p.change(p.upgrade())
	p.write("packages/a/README.md", "edited")
	p.change(func(d *Draft) error { return d.Restore(t.Context(), "a") })
	if _, found := check.Dir(os.DirFS(p.dir), load.Options{}); len(found) > 0 {
		t.Errorf("the findings are %v", found)
	}
}

package catalogue

import (
	"io/fs"
	"strings"
	"testing"
	"testing/fstest"
)

func TestParseRef(t *testing.T) {
	for text, want := range map[string]Ref{
		"PostgreSQL":                          {FromProgram, "postgresql", "", ""},
		"redis@1.2":                           {FromProgram, "redis", "", "1.2"},
		"./redis":                             {FromFolder, "./redis", "", ""},
		"../my packages/a@b":                  {FromFolder, "../my packages/a@b", "", ""},
		"https://example.org/ops.git//a/b@v1": {FromGit, "https://example.org/ops.git", "a/b", "v1"},
		"ssh://git@example.org/ops@a/v1.2.0":  {FromGit, "ssh://git@example.org/ops", "", "a/v1.2.0"},
		"git@example.org:ops.git//a@v1.2.0":   {FromGit, "git@example.org:ops.git", "a", "v1.2.0"},
		"file:///srv/ops//a@v1.2.0":           {FromGit, "file:///srv/ops", "a", "v1.2.0"},
		"/srv/ops//a@v1.2.0":                  {FromGit, "/srv/ops", "a", "v1.2.0"},
		"../ops.git@v1.2.0":                   {FromGit, "../ops.git", "", "v1.2.0"},
	} {
		if got, err := ParseRef(text); got != want || err != nil {
			t.Errorf("%s: %+v, %v", text, got, err)
		}
	}

	for text, want := range map[string]string{
		"":                                    "name a package",
		"https://example.org/ops.git":         "names no tag",
		"ssh://git@example.org/ops.git":       "names no tag",
		"https://me:pw@example.org/ops@v1":    "has a password",
		"https://example.org/ops.git//../a@v": "not a folder inside",
		"https://example.org/ops.git@--all":   "not the name of a tag",
		"--upload-pack=x.git@v1":              "not the address",
	} {
		if _, err := ParseRef(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", text, err, want)
		}
	}
}

func FuzzParseRef(f *testing.F) {
	for _, text := range []string{"redis@1", "./a", "https://example.org/ops.git//a@v1.2.0", "git@example.org:a@v1"} {
		f.Add(text)
	}

	f.Fuzz(func(t *testing.T, text string) {
		ref, err := ParseRef(text)
		if err == nil && ref.Kind == FromGit &&
			(ref.Location[0] == '-' || ref.Tag[0] == '-' || strings.Contains(ref.Tag, ":")) {
			t.Errorf("git would read an option or a destination in %+v", ref)
		}
		_, _ = parseTree(text) // it must not panic
	})
}

func TestReadRefusesWhatLeavesThePackage(t *testing.T) {
	example := func(line string) string {
		return "instance of Machine {\nname: m;\n" + line + "\ninstance of A {\nname: a;\n}\n}\n"
	}
	for _, c := range []struct{ file, text, want string }{
		{"graph/A/link", "", "graph/A/link is a symbolic link"},
		{`a\..\..\up`, "", `\\up" leaves the package`},
		{"graph/A/files/.htaccess", "", ".htaccess is hidden"},
		{
			"graph/main.graph",
			"import ../../../graph/main.graph;\n",
			"imports ../../../graph/main.graph, a path that leaves",
		},
		{"graph/main.graph", "A {\ninstaller: Target;\n}\n", "A is a machine"},
		{"graph/main.graph", "A {\nexports: a = ${secret:bank};\n}\n", "graph/main.graph has ${secret:bank}"},
		{"graph/main.graph", "A {\nexports: a = \"${random:/db:password}\";\n}\n", "has ${random:/db:password}"},
		{"graph/A/target.properties", "id = a\n", "graph/A/target.properties is a target"},
		{"graph/A/recipe.properties", "source = .\n", "source = ., a path that leaves"},
		{"installers/a.properties", "source = .\n", "source = ., a path that leaves"},
		{"tests/graph/A/recipe.properties", "a = ${exec:id}\n", "has ${exec:id}"},
		{
			"example.instances",
			example("data.docker.option.run.privileged: true;"),
			"sets data.docker.option.run.privileged",
		},
		{"example.instances", example("data.machine.volumes: /etc:/host;"), "mounts /etc, a path that leaves"},
		{"example.instances", "instance of VM {\nname: a;\n}\n", "one instance of Machine"},
		{"package.properties", "name = ../a\nversion = 1\n", "package.properties:1"},
		{"package.properties", "name = a\nversion = one\n", "such as 1.2.0"},
		{"package.properties", "name = a\nversion = 1\nrequires = base\n", "such as base 1.0"},
		{"package.properties", "name = a\n", "version"},
		{"graph/A/recipe.properties", "run = cat ${file:-x}\n", ""},
		{"graph/A/scripts/start.sh", "echo ${file:1}\n", ""},
		{".git/config", "", ""},
	} {
		fsys := fstest.MapFS{"package.properties": {Data: []byte("name = a\nversion = 1\n")}}
		fsys[c.file] = (&fstest.MapFile{Data: []byte(c.text)})
		if strings.HasSuffix(c.file, "link") {
			fsys[c.file].Mode = fs.ModeSymlink
		}

		if _, err := Read(fsys); (err == nil) != (c.want == "") ||
			(err != nil && !strings.Contains(err.Error(), c.want)) {
			t.Errorf("%s %q: %v, want %q", c.file, c.text, err, c.want)
		}
	}
}

func TestTreesOfGitAreChecked(t *testing.T) {
	for tree, want := range map[string]string{
		"120000 blob 1a 3\tlink\x00":          "link is a symbolic link",
		"160000 commit 1a -\tlib\x00":         "lib is a submodule",
		"100644 blob 1a 3\t../../.bashrc\x00": `"../../.bashrc" leaves the package`,
		"100644 blob 1a 99999999999\tbig\x00": "more than",
	} {
		if _, err := parseTree(tree); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v", tree, err)
		}
	}
}

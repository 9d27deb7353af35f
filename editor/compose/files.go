package compose

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/tree"
	"go.yaml.in/yaml/v4"

	"github.com/roboconf/workbench/internal/i18n"
)

// usualNames are the files that Compose looks for, in its order (compose-go, cli/options.go: DefaultFileNames).
var usualNames = []string{"compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml"}

// Find returns the name of the file in a folder that describes its containers: a Compose file, else a Dockerfile; "" if
// there is none. If COMPOSE_FILE is set for that folder, it returns the first file of that variable.
func Find(dir string) string {
	listing, _ := OwnListing(dir, os.LookupEnv) // the conversion reports a .env that cannot be read
	if len(listing.Files) > 0 {
		return listing.Files[0]
	}
	return FindUsual(dir)
}

// FindUsual is Find without COMPOSE_FILE.
func FindUsual(dir string) string {
	return cmp.Or(firstFile(dir, usualNames...), FindDockerfile(dir))
}

// FindDockerfile is Find without Compose files.
func FindDockerfile(dir string) string {
	return firstFile(dir, "Dockerfile", "Containerfile", "dockerfile")
}

func firstFile(dir string, names ...string) string {
	for _, name := range names {
		if isFile(filepath.Join(dir, name)) {
			return name
		}
	}
	return ""
}

// Variants returns the names of all files in a folder that look like a Compose file or a Dockerfile, sorted.
func Variants(dir string) (names []string) {
	entries, _ := os.ReadDir(dir) // a folder that cannot be read has none
	for _, e := range entries {
		if name := e.Name(); !e.IsDir() && (IsDockerfile(name) || (isYAML(name) && strings.Contains(name, "compose"))) {
			names = append(names, name)
		}
	}
	return names
}

// IsDockerfile reports whether a file is named like a Dockerfile: Dockerfile.dev, web.dockerfile, Containerfile.
func IsDockerfile(file string) bool {
	name := strings.ToLower(filepath.Base(file))
	return !isYAML(name) && !strings.HasSuffix(name, ".dockerignore") &&
		(strings.Contains(name, "dockerfile") || strings.Contains(name, "containerfile"))
}

func isYAML(name string) bool {
	return strings.HasSuffix(name, ".yml") || strings.HasSuffix(name, ".yaml")
}

func isFile(name string) bool {
	info, err := os.Stat(name)
	return err == nil && !info.IsDir()
}

// override returns the file that Compose merges into one with a usual name (compose-go, cli/options.go:
// DefaultOverrideFileNames).
func override(file string) []string {
	if !slices.Contains(usualNames, filepath.Base(file)) {
		return nil
	}

	for _, name := range []string{"compose.override", "docker-compose.override"} {
		for _, end := range []string{".yml", ".yaml"} {
			if beside := filepath.Join(filepath.Dir(file), name+end); isFile(beside) {
				return []string{beside}
			}
		}
	}

	return nil
}

// sampleOf returns the file that a project offers in place of a missing file of variables; "" if there is none.
func sampleOf(file string) string {
	dir, name := filepath.Split(file)
	stem := strings.TrimSuffix(name, ".env")
	for _, base := range []string{name, stem, strings.TrimPrefix(name, "."), ".env", "env", ""} {
		for _, word := range []string{"example", "sample", "template", "dist", "default", "tmpl", "tpl"} {
			for _, sample := range []string{
				base + "." + word, base + "-" + word, base + "_" + word, base + "." + word + ".env", word + base,
			} {
				if strings.Contains(sample, "env") && isFile(dir+sample) {
					return dir + sample
				}
			}
		}
	}

	return ""
}

// copyAdvice says how to get a missing file of variables.
func (c *conversion) copyAdvice(file string) i18n.Text {
	if sample := sampleOf(file); sample != "" {
		return i18n.Textf("create it from the sample: cp %s %s", c.lines.shown(sample), c.lines.shown(file))
	}
	return "create it"
}

// noteFiles names the Compose files that were not read, and a .env that a plan will not read.
func (c *conversion) noteFiles() {
	var unread []string
	for _, name := range Variants(c.dir) {
		name = c.lines.shown(filepath.Join(c.dir, name))
		if isYAML(name) && !slices.ContainsFunc(c.lines.files, func(f yamlFile) bool { return f.name == name }) {
			unread = append(unread, name)
		}
	}

	if whole := c.lines.find("", "-"); len(unread) > 0 && c.source.Files[0] != "-" {
		c.noteAt(whole, "", Changed, "",
			"not read: %s; to choose the files, name each of them as with docker compose -f",
			strings.Join(unread, ", "))
	}

	c.noteOtherDotenv()
}

// noteOtherDotenv reports a .env beside the first Compose file, if that is not in the root of the project.
func (c *conversion) noteOtherDotenv() {
	file := filepath.Join(c.dir, ".env")
	inRoot := filepath.Join(c.source.Root, ".env")
	if len(c.dotenv) == 0 || file == inRoot || !isFile(file) {
		return
	}

	at := Position{File: c.lines.shown(file)}
	root := c.lines.shown(c.source.Root)
	if c.source.Listed && isFile(inRoot) {
		c.noteAt(at, "", ToDo, "", "a plan reads .env in %s only; copy these variables into that file", root)
		return
	}
	c.noteAt(at, "", ToDo, "", "a plan reads .env in %s only; link it there: ln -s %s %s",
		root, relative(c.source.Root, file), c.lines.shown(inRoot))
}

const resolvedNow i18n.Text = "the model has the value that its variables have now; after they change, convert again"

// noteVariables reports the variables that a plan will lack, and those that were replaced now.
func (c *conversion) noteVariables() {
	advice := i18n.Text("set it in .env or in the shell")
	if file := filepath.Join(c.dir, ".env"); !isFile(file) && sampleOf(file) != "" {
		advice = i18n.Textf(".env is missing, %s", c.copyAdvice(file))
	}

	var empty []string
	for _, name := range sortedKeys(c.missing) {
		if c.missing[name] {
			c.noteAt(c.lines.variable(name), "", ToDo, "", "%s is required and has no value; %s", name, advice)
		} else {
			empty = append(empty, name)
		}
	}

	if len(empty) > 0 {
		c.noteAt(c.lines.variable(empty[0]), "", Changed, "", "without a value, and so empty: %s; %s",
			strings.Join(empty, ", "), advice)
	}

	for _, f := range c.lines.files {
		_, services := child(f.root, "services", 0)
		scalars(services, "services", func(at tree.Path, scalar *yaml.Node) {
			parts := at.Parts()
			if len(parts) < 3 || !hasVariable(scalar.Value) || strings.HasPrefix(parts[2], "x-") ||
				ofService[parts[2]].Fate == Left || keepsVariables(tree.NewPath(parts[2:]...)) {
				return
			}

			key := strings.ReplaceAll(tree.NewPath(parts[2:]...).String(), ".[]", "")
			c.noteAt(Position{f.name, scalar.Line}, tree.Path(parts[1]).String(), Changed, key, resolvedNow)
		})
	}
}

// noteForeign reports a variable of an included file whose files of variables were not found.
func (c *conversion) noteForeign(at Position, variable string) {
	c.noteAt(at, "", ToDo, "", "%s has its value from the variables of an included file, which a plan does not read; "+
		"set it in .env or in the shell", variable)
}

func exists(name string) bool {
	_, err := os.Stat(name)
	return err == nil
}

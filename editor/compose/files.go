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

// defaultFileNames are the files that Compose looks for, in its order (compose-go, cli/options.go: DefaultFileNames).
var defaultFileNames = []string{"compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml"}

var (
	overrideFileNames = []string{
		"compose.override.yml", "compose.override.yaml", "docker-compose.override.yml", "docker-compose.override.yaml",
	}
	dockerfileNames = []string{"Dockerfile", "Containerfile", "dockerfile"}
)

// UsualNames returns the names of the files that a conversion finds in a folder without being told.
func UsualNames() []string {
	return slices.Concat(defaultFileNames, overrideFileNames, dockerfileNames)
}

// IsOverrideFile reports whether a file has a name with which Compose merges it into the main file.
func IsOverrideFile(file string) bool { return slices.Contains(overrideFileNames, filepath.Base(file)) }

// Find returns the name of the file that describes the containers of a folder: a Compose file, or else a Dockerfile. It
// returns "" if there is none. If COMPOSE_FILE is set for the folder, it returns the first file in that variable.
func Find(dir string) string {
	listing, _ := OwnListing(dir, os.LookupEnv) // the conversion reports a .env that cannot be read
	if len(listing.Files) > 0 {
		return listing.Files[0]
	}
	return FindUsual(dir)
}

// FindUsual is like Find, but ignores COMPOSE_FILE.
func FindUsual(dir string) string {
	return cmp.Or(firstExistingFile(dir, defaultFileNames...), FindDockerfile(dir))
}

// FindDockerfile is like Find, but ignores Compose files.
func FindDockerfile(dir string) string {
	return firstExistingFile(dir, dockerfileNames...)
}

func firstExistingFile(dir string, names ...string) string {
	for _, name := range names {
		if isFile(filepath.Join(dir, name)) {
			return name
		}
	}
	return ""
}

// Variants returns the names of all files in a folder that look like a Compose file or a Dockerfile, sorted.
func Variants(dir string) (names []string) {
	entries, _ := os.ReadDir(dir) // an unreadable folder has no variants
	for _, e := range entries {
		name := e.Name()
		isComposeFile := IsYAML(name) && strings.Contains(name, "compose")
		if !e.IsDir() && (IsDockerfile(name) || isComposeFile) {
			names = append(names, name)
		}
	}
	return names
}

// IsDockerfile reports whether a file is named like a Dockerfile: Dockerfile.dev, web.dockerfile, Containerfile.
func IsDockerfile(file string) bool {
	name := strings.ToLower(filepath.Base(file))
	hasDockerfileName := strings.Contains(name, "dockerfile") || strings.Contains(name, "containerfile")
	return hasDockerfileName && !IsYAML(name) && !strings.HasSuffix(name, ".dockerignore")
}

// IsYAML reports whether a file is named like a YAML file.
func IsYAML(name string) bool {
	return strings.HasSuffix(name, ".yml") || strings.HasSuffix(name, ".yaml")
}

func isFile(name string) bool {
	info, err := os.Stat(name)
	return err == nil && !info.IsDir()
}

// findOverrideFile returns the override file, if any, that Compose merges into a file with a default name (compose-go,
// cli/options.go: DefaultOverrideFileNames).
func findOverrideFile(file string) []string {
	if !slices.Contains(defaultFileNames, filepath.Base(file)) {
		return nil
	}

	if name := firstExistingFile(filepath.Dir(file), overrideFileNames...); name != "" {
		return []string{filepath.Join(filepath.Dir(file), name)}
	}

	return nil
}

// findEnvSample returns the sample that a project provides for a missing env file, or "" if there is none.
func findEnvSample(file string) string {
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

// missingEnvAdvice tells the user how to create a missing env file.
func (c *conversion) missingEnvAdvice(file string) i18n.Text {
	if sample := findEnvSample(file); sample != "" {
		return i18n.Textf("create it from the sample: cp %s %s", c.lines.displayName(sample), c.lines.displayName(file))
	}

	if sample := findNestedEnvSample(file); sample != "" {
		return i18n.Textf("create it; %s may serve as a sample", c.lines.displayName(sample))
	}

	return "create it"
}

// findNestedEnvSample returns the first sample for a file of the same name in a folder beside a missing env file, or "".
func findNestedEnvSample(file string) string {
	dir, name := filepath.Split(file)
	entries, _ := os.ReadDir(dir) // a folder that cannot be read offers no sample
	for _, entry := range entries {
		if !entry.IsDir() || strings.HasPrefix(entry.Name(), ".") {
			continue
		}

		if sample := findEnvSample(filepath.Join(dir, entry.Name(), name)); sample != "" {
			return sample
		}
	}

	return ""
}

// addEnvSample records the sample of a missing env file, if only the lab reads that file.
func (c *conversion) addEnvSample(file string) {
	sample := findEnvSample(file)
	if sample == "" || filepath.Base(file) != ".env" || c.source.DotenvEverywhere {
		return
	}

	if c.app.EnvSamples == nil {
		c.app.EnvSamples = map[string]string{}
	}
	c.app.EnvSamples[file] = sample
}

// noteUnreadFiles reports the Compose files that were not read, and a .env that a plan will not read.
func (c *conversion) noteUnreadFiles() {
	var unread []string
	for _, name := range Variants(c.dir) {
		name = c.lines.displayName(filepath.Join(c.dir, name))
		if IsYAML(name) && !slices.ContainsFunc(c.lines.files, func(f yamlFile) bool { return f.name == name }) {
			unread = append(unread, name)
		}
	}

	if at := c.lines.findKey("", "-"); len(unread) > 0 && c.source.Files[0] != "-" {
		c.noteAt(at, "", Changed, "",
			"not read: %s; to choose the files, name each of them as with docker compose -f",
			strings.Join(unread, ", "))
	}

	c.noteOtherDotenv()
}

// noteOtherDotenv reports a .env beside the first Compose file, if that file is not in the root of the project.
func (c *conversion) noteOtherDotenv() {
	file := filepath.Join(c.dir, ".env")
	inRoot := filepath.Join(c.source.Root, ".env")
	if len(c.dotenv) == 0 || len(c.source.EnvFiles) > 0 || file == inRoot || !isFile(file) {
		return
	}

	at := Position{File: c.lines.displayName(file)}
	root := c.lines.displayName(c.source.Root)
	if c.source.Listed && isFile(inRoot) {
		c.noteAt(at, "", ToDo, "", "Roboconf only reads the .env in %s; copy these variables into that file", root)
		return
	}

	c.noteAt(at, "", ToDo, "", "Roboconf only reads the .env in %s; link it there: ln -s %s %s",
		root, relativePath(c.source.Root, file), c.lines.displayName(inRoot))
}

const resolvedNowNote i18n.Text = "the model stores the current value of its variables, " +
	"and uses it in every environment"

// noteVariables reports the variables that a plan will lack, and the variables that the conversion has replaced with
// their current values.
func (c *conversion) noteVariables() {
	advice := i18n.Text("set it in .env or in the shell")
	if file := filepath.Join(c.dir, ".env"); !isFile(file) && findEnvSample(file)+findNestedEnvSample(file) != "" {
		advice = i18n.Textf(".env is missing, %s", c.missingEnvAdvice(file))
		if len(c.missingVars) > 0 {
			c.addEnvSample(file)
		}
	}

	var empty []string
	for _, name := range sortedKeys(c.missingVars) {
		if c.missingVars[name] {
			c.noteAt(c.lines.findVariable(name), "", ToDo, "", "%s is required and has no value; %s", name, advice)
		} else {
			empty = append(empty, name)
		}
	}

	if len(empty) > 0 {
		c.noteAt(c.lines.findVariable(empty[0]), "", Changed, "", "without a value, and so empty: %s; %s",
			strings.Join(empty, ", "), advice)
	}

	for _, f := range c.lines.files {
		_, services := lookupKey(f.root, "services", 0)
		walkScalars(services, "services", func(at tree.Path, scalar *yaml.Node) {
			parts := at.Parts()
			if len(parts) < 3 || !hasVariable(scalar.Value) {
				return
			}

			isIgnored := strings.HasPrefix(parts[2], "x-") || serviceTreatments[parts[2]].Fate == Left
			if isIgnored || keepsVariables(tree.NewPath(parts[2:]...)) {
				return
			}

			key := strings.ReplaceAll(tree.NewPath(parts[2:]...).String(), ".[]", "")
			c.noteAt(Position{f.name, scalar.Line}, tree.Path(parts[1]).String(), Changed, key, resolvedNowNote)
		})
	}
}

// noteIncludedVariable reports a variable of an included file whose env files were not found.
func (c *conversion) noteIncludedVariable(at Position, variable string) {
	c.noteAt(at, "", ToDo, "", "%s has its value from the variables of an included file, "+
		"which Roboconf does not read when it deploys; set it in .env or in the shell", variable)
}

func exists(name string) bool {
	_, err := os.Stat(name)
	return err == nil
}

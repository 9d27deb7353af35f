package compose

import (
	"path/filepath"
	"slices"

	"github.com/compose-spec/compose-go/v2/tree"
	"go.yaml.in/yaml/v4"
)

// variableFiles returns the env files that include passes to the Compose file of a service (compose-spec,
// 14-include.md), starting with the outermost include. The library does not report which files it read.
func (c *conversion) variableFiles(s *service) (files []string) {
	var visited []string
	for file := c.fileOf(s); file != "" && !slices.Contains(visited, file); {
		visited = append(visited, file)
		var given []string
		file, given = c.includer(file)
		files = append(given, files...)
	}

	var items []string
	for _, file := range files {
		if file != filepath.Join(c.source.Root, ".env") {
			items = append(items, literal(relative(c.source.Root, file)))
		}
	}

	return items
}

// includedFileOf returns the included file that defines a service, or "" if there is none.
func (c *conversion) fileOf(s *service) string {
	for _, f := range c.lines.files {
		if _, depth, _ := descend(f.root, []string{"services", s.Name}); f.included && depth == 2 {
			return filepath.Join(c.lines.base, f.name)
		}
	}
	return ""
}

// findIncluder returns the file that includes the given file, and the env files that it passes on, highest precedence
// first. It returns "" if there is no such file.
func (c *conversion) includer(included string) (file string, given []string) {
	for _, f := range c.lines.files {
		file := filepath.Join(c.lines.base, f.name)
		dir := c.dir
		if f.included {
			dir = filepath.Dir(file)
		}

		_, list := child(f.root, "include", 0)
		if list == nil {
			continue
		}

		for _, item := range list.Content {
			_, path := child(item, "path", 0)
			_, project := child(item, "project_directory", 0)
			_, env := child(item, "env_file", 0)

			if path == nil {
				path = item
			}

			paths := c.pathsIn(dir, path)
			if !slices.Contains(paths, included) {
				continue
			}

			given = c.pathsIn(dir, env)
			slices.Reverse(given)
			usual := filepath.Join(append(c.pathsIn(dir, project), filepath.Dir(paths[0]))[0], ".env")
			if given == nil && isFile(usual) {
				given = []string{usual}
			}

			return file, given
		}
	}

	return "", nil
}

// absolutePaths returns the paths in a YAML string or list, resolved against dir.
func (c *conversion) pathsIn(dir string, node *yaml.Node) (paths []string) {
	scalars(node, "", func(_ tree.Path, scalar *yaml.Node) {
		if path := c.resolve(scalar.Value); filepath.IsAbs(path) {
			paths = append(paths, filepath.Clean(path))
		} else {
			paths = append(paths, filepath.Join(dir, path))
		}
	})

	return paths
}

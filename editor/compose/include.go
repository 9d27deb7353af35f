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
	for file := c.includedFileOf(s); file != "" && !slices.Contains(visited, file); {
		visited = append(visited, file)
		var envFiles []string
		file, envFiles = c.findIncluder(file)
		files = append(envFiles, files...)
	}

	var items []string
	for _, file := range files {
		if file != filepath.Join(c.source.Root, ".env") {
			items = append(items, escapeDollars(relativePath(c.source.Root, file)))
		}
	}

	return items
}

// includedFileOf returns the included file that defines a service, or "" if there is none.
func (c *conversion) includedFileOf(s *service) string {
	for _, f := range c.lines.files {
		if _, depth, _ := followKeys(f.root, []string{"services", s.Name}); f.included && depth == 2 {
			return filepath.Join(c.lines.base, f.name)
		}
	}
	return ""
}

// findIncluder returns the file that includes the given file, and the env files that it passes on, highest precedence
// first. It returns "" if there is no such file.
func (c *conversion) findIncluder(included string) (file string, envFiles []string) {
	for _, f := range c.lines.files {
		file := filepath.Join(c.lines.base, f.name)
		dir := c.dir
		if f.included {
			dir = filepath.Dir(file)
		}

		_, list := lookupKey(f.root, "include", 0)
		if list == nil {
			continue
		}

		for _, item := range list.Content {
			_, path := lookupKey(item, "path", 0)
			_, project := lookupKey(item, "project_directory", 0)
			_, env := lookupKey(item, "env_file", 0)

			if path == nil {
				path = item
			}

			paths := c.absolutePaths(dir, path)
			if !slices.Contains(paths, included) {
				continue
			}

			envFiles = c.absolutePaths(dir, env)
			slices.Reverse(envFiles)
			defaultEnvFile := filepath.Join(append(c.absolutePaths(dir, project), filepath.Dir(paths[0]))[0], ".env")
			if envFiles == nil && isFile(defaultEnvFile) {
				envFiles = []string{defaultEnvFile}
			}

			return file, envFiles
		}
	}

	return "", nil
}

// absolutePaths returns the paths in a YAML string or list, resolved against dir.
func (c *conversion) absolutePaths(dir string, node *yaml.Node) (paths []string) {
	walkScalars(node, "", func(_ tree.Path, scalar *yaml.Node) {
		if path := c.resolveVariables(scalar.Value); filepath.IsAbs(path) {
			paths = append(paths, filepath.Clean(path))
		} else {
			paths = append(paths, filepath.Join(dir, path))
		}
	})

	return paths
}

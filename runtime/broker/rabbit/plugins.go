//go:build unix

package rabbit

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

// wantedPlugins lists the plugins to run. Their dependencies are added.
var wantedPlugins = []string{"rabbit", "rabbitmq_auth_mechanism_ssl"}

// dependenciesPattern matches the list of dependencies in the description of an Erlang application.
var dependenciesPattern = regexp.MustCompile(`\{\s*applications\s*,\s*\[([^\]]*)\]`)

// linkPlugins creates a reduced copy of the installation with symbolic links. Erlang searches the folder of every
// plugin for each module that it loads, so 27 folders instead of 70 nearly halve the start time. If the installation
// has an unknown structure, no copy is created and RabbitMQ runs from the original.
func (h *home) linkPlugins(program string) error {
	copied := h.path("program")
	if err := os.RemoveAll(copied); err != nil {
		return err
	}

	real, err := filepath.EvalSymlinks(program)
	if err != nil {
		return fmt.Errorf("find the program %s: %w", program, err)
	}

	installed := filepath.Dir(filepath.Dir(real))
	needed := findPluginFolders(filepath.Join(installed, "plugins"))
	if needed == nil || !isDir(filepath.Join(installed, "escript")) {
		return nil
	}

	for _, dir := range []string{"plugins", "sbin"} {
		if err := os.MkdirAll(filepath.Join(copied, dir), 0o700); err != nil {
			return err
		}
	}

	links := []string{"escript", "sbin/rabbitmq-defaults"}
	for _, dir := range needed {
		links = append(links, filepath.Join("plugins", dir))
	}

	for _, name := range links {
		if err := os.Symlink(filepath.Join(installed, name), filepath.Join(copied, name)); err != nil {
			return err
		}
	}

	return nil
}

// findPluginFolders returns the folders of the wanted plugins and of their dependencies, or nil if they cannot be
// determined.
func findPluginFolders(plugins string) []string {
	entries, err := os.ReadDir(plugins)
	if err != nil {
		return nil
	}

	folder := map[string]string{} // by application
	for _, e := range entries {
		if name, _, versioned := strings.Cut(e.Name(), "-"); versioned && e.IsDir() {
			folder[name] = e.Name()
		}
	}

	var needed []string
	seen := map[string]bool{}
	for todo := append([]string(nil), wantedPlugins...); len(todo) > 0; todo = todo[1:] {
		name := todo[0]
		dir, here := folder[name]
		if seen[name] || !here { // applications of Erlang itself are in another folder
			continue
		}

		seen[name] = true
		needed = append(needed, dir)

		text, err := os.ReadFile(filepath.Join(plugins, dir, "ebin", name+".app"))
		found := dependenciesPattern.FindSubmatch(text)
		if err != nil || found == nil {
			return nil
		}

		for word := range strings.SplitSeq(string(found[1]), ",") {
			todo = append(todo, strings.TrimSpace(word))
		}
	}

	for _, name := range wantedPlugins {
		if !seen[name] {
			return nil
		}
	}

	return needed
}

// Package assist answers questions about a place in a file of an application, for all file types.
package assist

import (
	"path"
	"strings"

	"github.com/roboconf/workbench/editor/assist/automation"
	"github.com/roboconf/workbench/editor/assist/graph"
	"github.com/roboconf/workbench/editor/assist/recipe"
	"github.com/roboconf/workbench/editor/assist/settings"
	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/model/job"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/packages"
	"github.com/roboconf/workbench/model/source"
)

// Spot is a place in this application or in another open application.
type Spot struct {
	// Dir is the absolute folder of the other application, or "" for the application that the query is about.
	Dir string
	source.Place
}

// mavenModelDir is the folder in which a build project keeps its application (MOD-11).
const mavenModelDir = "src/main/model/"

// Of returns the language of a file by its path in the application, or nil if the file has no known language.
func Of(file string) langquery.Language {
	file = strings.TrimPrefix(file, mavenModelDir)
	if words := strings.SplitN(file, "/", 3); len(words) == 3 && words[0] == packages.Dir {
		file = words[2] // a package has the folders of an application
	}

	if file == ".roboconf/check" {
		return settings.Check{}
	}

	if words := strings.SplitN(file, "/", 4); len(words) == 4 && words[0] == "graph" && words[2] == "templates" {
		return recipe.Script{}
	}

	switch strings.ToLower(path.Ext(file)) {
	case ".graph", ".instances":
		return graph.Language{}
	case ".commands":
		return automation.Commands{}
	case ".drl":
		return automation.Rules{}
	case ".measures":
		return automation.Probes{}
	case ".rollout":
		return automation.Rollout{}
	case ".properties":
		return propertiesLanguage(file)
	}

	if words := strings.Split(file, "/"); words[0] == "graph" && len(words) > 2 {
		return recipeFileLanguage(words[2:])
	}

	return nil
}

// propertiesLanguage returns the language of a properties file, which depends on its folder.
func propertiesLanguage(file string) langquery.Language {
	if file == ".roboconf/preferences.properties" {
		return settings.Preferences{}
	}

	switch path.Dir(file) {
	case ".roboconf/environments":
		return settings.Environment{}
	case ".roboconf/targets":
		return settings.Hosts{}
	}

	folder, rest, _ := strings.Cut(file, "/")
	switch component, name, _ := strings.Cut(rest, "/"); {
	case folder == "descriptor" && rest == "application.properties":
		return settings.Descriptor{}
	case folder == "probes" && strings.HasSuffix(rest, ".measures.properties"):
		return settings.Parameters{}
	case folder == job.Dir && rest != "":
		return settings.Job{}
	case folder != "graph" || component == "" || name == "" || strings.Contains(name, "/"):
		return nil
	case name == instructionsFile:
		return settings.Instructions{}
	case name == load.RecipeFile:
		return recipe.Settings{}
	case name == modulesFile:
		return nil // this file lists Puppet modules, and has no editor support
	}

	return settings.Target{}
}

// The properties files of recipes that do not define a target.
const (
	instructionsFile = "instructions.properties"
	modulesFile      = "modules.properties"
)

// recipeFileLanguage returns the language of a file in a recipe folder. elements holds the subfolders and the file
// name. A file without an extension is a script only in the folder scripts.
func recipeFileLanguage(elements []string) langquery.Language {
	switch strings.ToLower(path.Ext(elements[len(elements)-1])) {
	case ".sh", ".bash", ".ksh", ".dash", ".py", ".pl", ".pm", ".rb", ".pp", ".template", ".mustache", ".tpl":
		return recipe.Script{}
	case "":
		if elements[0] == "scripts" {
			return recipe.Script{}
		}
	}

	return nil
}

package course

import (
	"io/fs"
	"path"
	"regexp"

	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/model/diag"
)

// Practice is the name of the environment that an exercise can have on the engine of the student.
const Practice = "practice"

// inModel returns the name of a file of the model in a project. In the shape of roboconf init, that has its own folder.
func inModel(p Project, name string) string {
	const folder, descriptor = "roboconf", "descriptor/application.properties"
	if p[descriptor] == "" && p[folder+"/"+descriptor] != "" {
		return path.Join(folder, name)
	}
	return name
}

// Model returns the files of the model of a project.
func Model(p Project) fs.FS {
	files, _ := fs.Sub(p, inModel(p, ".")) // both folders have valid names
	return files
}

// translated returns a project with our comments in a language. Packages stay, because they have checksums, and so do
// the sources of images, because a kit has those images.
func translated(p Project, lang diag.Language) Project {
	edited := regexp.MustCompile(`^(roboconf/)?(README.md|graph/[^/]+(/[^/]+)?|` +
		`(descriptor|instances|commands|rules.autonomic|probes|scenarios|\.roboconf)/[^/]+)$`)
	out := Project{}
	for name, text := range p {
		out[name] = text
		if edited.MatchString(name) {
			out[name] = locale.File(lang, text)
		}
	}

	return out
}

// addPractice adds the settings of roboconf env add --on docker, except for files that the project has.
func addPractice(p Project) {
	add := func(name, text string) {
		name = inModel(p, name)
		if p[name] == "" {
			p[name] = text
		}
	}

	add(config.Path(config.Targets, Practice), "handler = docker\n")
	add(config.Path(config.Environments, Practice), "target = "+Practice+"\nmounts = copy\n")
}

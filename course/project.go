package course

import (
	"io/fs"
	"path"
	"regexp"

	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/model/diag"
)

// Practice is the name of the environment that an exercise can define on the student's container engine.
const Practice = "practice"

// modelPath returns the path within a project of a file of the model. In a project that roboconf init created, the
// model is in a subfolder.
func modelPath(p Project, name string) string {
	const folder, descriptor = "roboconf", "descriptor/application.properties"
	if p[descriptor] == "" && p[folder+"/"+descriptor] != "" {
		return path.Join(folder, name)
	}
	return name
}

// Model returns the files of the model of a project.
func Model(p Project) fs.FS {
	files, _ := fs.Sub(p, modelPath(p, ".")) // both folders have valid names
	return files
}

// translateComments returns a copy of a project with its comments translated into lang. Packages are not translated,
// because they have checksums. Neither are the sources of images, because a kit contains those images.
func translateComments(p Project, lang diag.Language) Project {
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

// addPracticeEnvironment adds to p the files that roboconf env add --on docker would write, unless p already has them.
func addPracticeEnvironment(p Project) {
	add := func(name, text string) {
		name = modelPath(p, name)
		if p[name] == "" {
			p[name] = text
		}
	}

	add(config.Path(config.Targets, Practice), "handler = docker\n")
	add(config.Path(config.Environments, Practice), "target = "+Practice+"\nmounts = copy\n")
}

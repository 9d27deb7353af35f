package scaffold

import (
	"context"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/compose"
	"github.com/roboconf/workbench/editor/detect"
	"github.com/roboconf/workbench/editor/detect/parts"
	"github.com/roboconf/workbench/internal/i18n"
)

// settingsPath matches the mounts that give a server its settings or its tables, and that run no part.
var settingsPath = regexp.MustCompile(`(?i)(^|/)(migrations?|sql|db|database|init[\w-]*)(/|$)|\.(sql|conf|cnf|sh)$`)

// findMissingParts looks for the parts that no service of a Compose file builds or mounts. Projects often leave it to
// their developers to start the front end, so it returns those that can be added. The others get a finding.
func (d *detection) findMissingParts(ctx context.Context, app *compose.Application) (frontEnds []*compose.Program) {
	used := usedFolders(app)
	if slices.Contains(used, ".") || d.listFiles(ctx, "") != nil {
		return nil
	}

	folders := parts.Folders(d.repository(""))
	command := "roboconf init --app " + strings.Join(folders, " --app ")

	if len(used) == 0 { // its images may have been built from these folders
		if len(folders) > 1 {
			d.leftOut = append(d.leftOut, detect.Finding{Urgent: true, Text: i18n.Textf(
				"%s only pulls images, so your code does not run; to run it instead: %s", app.Sources[0], command)})
		}

		return nil
	}

	for _, folder := range folders {
		isUsed := slices.ContainsFunc(used, func(dir string) bool {
			return strings.HasPrefix(folder+"/", dir+"/") || strings.HasPrefix(dir, folder+"/")
		})
		if isUsed || folder == "." {
			continue
		}

		if frontEnd := d.describeFrontEnd(folder); frontEnd != nil {
			frontEnds = append(frontEnds, frontEnd)
			continue
		}

		d.leftOut = append(d.leftOut, detect.Finding{At: detect.Place{File: folder + "/"}, Urgent: true, Text: i18n.Textf(
			"not started: %s has no service for it; add one there, or run all parts without that file: %s",
			app.Sources[0], command)})
	}

	return frontEnds
}

// planWithoutComposeFile plans a new model of all parts, if the Compose file that init found by itself cannot be built.
// Otherwise it returns nil. The model records these parts, so a Dockerfile that appears later does not change it.
func planWithoutComposeFile(ctx context.Context, root string, o InitOptions, app *compose.Application) *Plan {
	d := &detection{root: root}
	if app.MissingDockerfile == "" || len(o.From)+len(o.Apps) > 0 || d.listFiles(ctx, "") != nil {
		return nil
	}

	o.Apps = parts.Folders(d.repository(""))
	if len(o.Apps) < 2 {
		return nil
	}

	plan, err := PlanInit(ctx, root, o)
	if err != nil {
		return nil // the finding about the missing file remains
	}

	plan.App.AddFinding(detect.Finding{At: detect.Place{File: app.Sources[0]}, Urgent: true, Text: i18n.Textf(
		"not used, because %s is missing; to use it anyway, run: roboconf init --reset --from %s",
		app.MissingDockerfile, app.Sources[0])})

	return plan
}

// usedFolders returns the folders whose code the services of an application build or mount.
func usedFolders(app *compose.Application) (used []string) {
	for _, s := range app.Services {
		if s.Build != "" {
			used = append(used, path.Clean(s.Build))
		}

		for _, mount := range s.Mounts {
			if source, _, _ := strings.Cut(mount, ":"); !settingsPath.MatchString(source) {
				used = append(used, path.Clean(source))
			}
		}
	}

	return used
}

// describeFrontEnd returns the program in a folder if it is a front end that the model may gain, or else nil.
func (d *detection) describeFrontEnd(folder string) *compose.Program {
	if !d.Whole || d.Format == plainFormat || !parts.IsUsualName(path.Base(folder)) {
		return nil
	}

	r := d.repository("")
	r.Chosen = []string{folder}

	layout, err := parts.Find(r)
	if err != nil || len(layout.Parts) != 1 || layout.Parts[0].Description.Role() != detect.FrontEnd {
		return nil
	}

	return d.programOf(layout.Parts[0])
}

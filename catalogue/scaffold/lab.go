package scaffold

import (
	"context"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/compose"
	"github.com/roboconf/workbench/editor/merge"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/model"
)

// The services of the profiles that were enabled for the lab have their instances in model.LabInstancesFile. Its folder
// ignores itself in git, so that enabling a profile changes no committed file.
var (
	labIgnoreFile = path.Join(path.Dir(model.LabInstancesFile), ".gitignore")
	// labRecordFile has the text that was generated last, so that an edit such as roboconf scale is kept.
	labRecordFile = path.Join(path.Dir(model.LabInstancesFile), ".generated")
)

const labHeader = "# The services of the Compose profiles that are enabled in this lab. Environments do not get them.\n"

// labChoice selects the services that the lab gets in addition to those of the model.
type labChoice struct {
	profiles, services []string
	// forgetsEarlier drops the services that were enabled before. Otherwise they stay, as with docker compose up.
	forgetsEarlier bool
}

// planLab returns the changes to the files of the lab, given the conversion that all environments share.
func planLab(ctx context.Context, root string, shared *conversion, choice labChoice) ([]Change, error) {
	read := func(name string) string {
		// A missing file is empty.
		text, _ := os.ReadFile(filepath.Join(root, workspace.ModelFolder, filepath.FromSlash(name)))
		return string(text)
	}

	own := read(model.LabInstancesFile)
	var enabled []string
	for _, s := range shared.app.Services {
		wasEnabled := !choice.forgetsEarlier && declaresInstance(own, s)
		isChosen := slices.Contains(choice.services, s.Name) || hasProfile(s, choice.profiles)
		if s.Disabled && (wasEnabled || isChosen) {
			enabled = append(enabled, s.Name)
		}
	}

	generated, err := labInstances(ctx, root, shared, enabled, read(instancesFile))
	if err != nil {
		return nil, err
	}

	merged := merge.File(model.LabInstancesFile, read(labRecordFile), own, generated)
	if generated == "" || len(merged.Conflicts) > 0 || read(labRecordFile) == "" {
		merged.Text = generated
	}

	ignore := ""
	if generated != "" {
		ignore = "*\n"
	}

	changes := []Change{
		{labIgnoreFile, read(labIgnoreFile), ignore},
		{labRecordFile, read(labRecordFile), generated},
		{model.LabInstancesFile, own, merged.Text},
	}
	return slices.DeleteFunc(changes, func(c Change) bool { return c.Before == c.After }), nil
}

// labInstances returns the instances of the enabled services and of the services that they depend on, or "" if there
// are none. It leaves out those to which the user has given an instance in the text sharedInstances.
func labInstances(
	ctx context.Context, root string, shared *conversion, enabled []string, sharedInstances string,
) (string, error) {
	if len(enabled) == 0 {
		return "", nil
	}

	lab := *shared
	lab.source.Enabled = enabled
	if err := lab.run(ctx, root); err != nil {
		return "", err
	}

	text := ""
	for _, s := range lab.app.Services {
		isAdded := !s.Disabled && slices.ContainsFunc(shared.app.Services, func(other compose.Service) bool {
			return other.Name == s.Name && other.Disabled
		})
		wasShared := shared.choices.hadInstance(s) // the same update removes that instance
		if isAdded && (wasShared || !declaresInstance(sharedInstances, s)) {
			text += s.Instances
		}
	}

	if text == "" {
		return "", nil
	}

	return labHeader + text, nil
}

func hasProfile(s compose.Service, profiles []string) bool {
	return slices.ContainsFunc(profiles, func(name string) bool {
		return name == "*" || slices.Contains(s.Profiles, name)
	})
}

// declaresInstance reports whether the text of an instances file has an instance of a service.
func declaresInstance(text string, s compose.Service) bool {
	return strings.Contains(text, "instance of "+s.Component+" {")
}

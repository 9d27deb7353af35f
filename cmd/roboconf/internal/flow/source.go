package flow

import (
	"context"
	"os"
	"path/filepath"

	"github.com/roboconf/workbench/catalogue/scaffold"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/workflow"
)

// Source implements workflow.Source for the model in a folder. See scaffold.RefreshOptions for its fields.
type Source struct {
	Dir         string
	Environment string
	Language    diag.Language

	Profiles, Services, EnvFiles []string
	NewLab                       bool
}

func (s Source) options() scaffold.RefreshOptions {
	return scaffold.RefreshOptions{
		LookupEnv:   os.LookupEnv,
		Language:    s.Language,
		Environment: s.Environment,
		Profiles:    s.Profiles,
		Services:    s.Services,
		EnvFiles:    s.EnvFiles,
		NewLab:      s.NewLab,
	}
}

// Refresh updates the model from the Compose file, the Procfile, or whatever else it was generated from.
func (s Source) Refresh(ctx context.Context) (workflow.ModelRefreshed, error) {
	refreshed, err := scaffold.Refresh(ctx, s.Dir, s.options())
	return workflow.ModelRefreshed{Files: refreshed.Changed, Warnings: refreshed.Warnings}, err
}

// Files returns the files that describe the project. It implements saves.Source.
func (s Source) Files() []string {
	files := scaffold.SourceFiles(s.Dir)
	for _, file := range s.EnvFiles {
		if absolute, err := filepath.Abs(file); err == nil { // Refresh reports a file that it cannot read
			files = append(files, absolute)
		}
	}

	return files
}

// IsOutdated reports whether Refresh would update the model. It implements saves.Source.
func (s Source) IsOutdated(ctx context.Context) bool {
	o := s.options()
	o.DryRun = true

	pending, err := scaffold.Refresh(ctx, s.Dir, o)
	return err == nil && pending.Updated // code that is being edited may be invalid for a while
}

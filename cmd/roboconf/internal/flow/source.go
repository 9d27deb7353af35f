package flow

import (
	"context"
	"os"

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

// Refresh updates the model from the Compose file, the Procfile, or whatever else it was generated from.
func (s Source) Refresh(ctx context.Context) (workflow.ModelRefreshed, error) {
	refreshed, err := scaffold.Refresh(ctx, s.Dir, scaffold.RefreshOptions{
		LookupEnv:   os.LookupEnv,
		Language:    s.Language,
		Environment: s.Environment,
		Profiles:    s.Profiles,
		Services:    s.Services,
		EnvFiles:    s.EnvFiles,
		NewLab:      s.NewLab,
	})

	return workflow.ModelRefreshed{Files: refreshed.Changed, Warnings: refreshed.Warnings}, err
}

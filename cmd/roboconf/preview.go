package main

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/lab"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/environment/remote"
)

// previewWord makes the plan for a draft, for the workbench on another host.
const previewWord = "__preview"

func previewCommand(s streams) *cobra.Command {
	return &cobra.Command{
		Use: previewWord + " DRAFT ENVIRONMENT", Hidden: true, Short: "Describe a plan to another host",
		Args: cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			p, err := preview(cmd.Context(), args[0], args[1])
			if err != nil {
				return json.NewEncoder(s.out).Encode(opening{Error: err.Error()})
			}
			return json.NewEncoder(s.out).Encode(opening{Pending: &p})
		},
	}
}

// preview returns the plan for an environment whose manager runs on this host. files is the folder of the application,
// or its draft. It changes nothing.
func preview(ctx context.Context, files, environment string) (p lab.Pending, err error) {
	o := upOptions{}
	if err := o.choose(files, environment); err != nil {
		return p, err
	}
	root, err := deployment.Root(os.Getenv)
	if err != nil {
		return p, err
	}
	dir, isDraft := strings.CutSuffix(files, remote.Draft)
	options := o.planning(root, dir, nil)
	if isDraft {
		options.Draft, options.Unadmitted = files, true
	}
	f, st, err := hostAt(root).FindManager(ctx, "", deployment.In(dir, environment))
	if errors.Is(err, api.ErrUnresponsive) {
		return p, err
	}
	if p.Outdated = isOutdated(st); err != nil || isDraft || p.Outdated || options.Retargets(f) {
		p.Forecast, err = deployment.ReadForecast(ctx, options)
	} else if err = f.CheckOptions(o.machines, o.recipes); err == nil {
		p.Proposal, err = deployment.Propose(ctx, f, false)
	}
	return p, err
}

// preview is the same for a manager on another host, which gets a draft.
func (r *remoteApplication) preview(ctx context.Context) (lab.Pending, error) {
	quiet := func(string) {}
	st, err := r.install(ctx, quiet)
	if err == nil {
		err = r.copy(ctx, st, remote.Draft)
	}
	if err != nil {
		return lab.Pending{}, err
	}
	last, err := r.ask(ctx, quiet, previewWord, r.filesIn(st)+remote.Draft, r.env.Name)
	if err != nil {
		return lab.Pending{}, err
	}
	return *last.Pending, nil
}

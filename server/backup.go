package server

import (
	"bufio"
	"context"
	"os"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/managerd"
	"github.com/roboconf/workbench/runtime/platform"
)

// documentWriter is an io.Writer that sends each write as one part of a response.
type documentWriter func(api.Bytes) error

// Write sends p to the client.
func (send documentWriter) Write(p []byte) (int, error) { return len(p), send(p) }

// handleBackup answers api.GetBackup with a backup of the manager. It rejects a token that is limited to one
// application.
func (d managedApp) handleBackup(ctx context.Context, _ api.None, send func(api.Bytes) error) error {
	if grant, _ := api.GrantOf(ctx); grant.Application != "" {
		return api.ErrForbidden.Errorf("a backup has all applications and tokens, and this token is for one application")
	}

	return d.Audit(ctx, "back up the manager", func() error {
		out := bufio.NewWriterSize(documentWriter(send), 64<<10)
		if err := d.Backup(ctx, out); err != nil {
			return err
		}
		return out.Flush()
	})
}

// handleRestore answers api.PostRestore: it recreates the deployment from a backup, starts its manager, and waits for
// the agents.
func (g *Gateway) handleRestore(ctx context.Context, q api.RestoreRequest, send func(api.Report) error) error {
	o := deployment.RestoreOptions{
		WithoutMachines: q.WithoutMachines,
		Target: func() (platform.Kind, map[string]string, error) {
			e, p, err := g.readEnvironment()
			return p.Kind, e.Target, err
		},
		Confirm: func(f deployment.Record) error {
			if q.WithoutMachines {
				return nil
			}
			return requireConfirmation(ctx, f, "end any other manager of the application")
		},
	}

	o.Source, o.Environment = deployment.SplitReference(g.Reference)

	var err error
	o.Secrets, err = secret.Own(os.Getenv)
	if err != nil {
		return err
	}

	f, notes, err := g.Options.Host().Restore(ctx, q.Content, o)
	if err != nil {
		return err
	}

	// The manager is started even if the client has disconnected.
	progress := func(text i18n.Text) { _ = send(api.Report{Text: text}) }
	for _, note := range notes {
		progress(note)
	}

	began := time.Now().Truncate(time.Second)

	if _, err := g.ensureManager(context.WithoutCancel(ctx), g.existingLaunchConfig(f), progress); err != nil {
		return i18n.Errorf("the backup is restored, but %v: %w", f.NotRunning(), err)
	}

	if err := g.applyListenSettings(ctx, f, progress); err != nil {
		progress(i18n.FromError(err))
	}

	return reportTakeover(ctx, f.Manager(), began, progress)
}

// reportTakeover waits for the agents of a restored manager. It then reports what the user should review: the tokens
// that are still valid, and the takeover records that were written since the restore began.
func reportTakeover(ctx context.Context, c *client.Client, began time.Time, progress func(i18n.Text)) error {
	if err := c.AwaitAgents(ctx, progress); err != nil {
		return err
	}

	tokens, err := client.Get(ctx, c, api.GetTokens, api.None{})
	if err != nil {
		progress(i18n.FromError(err))
	}

	var names []string
	for _, t := range tokens {
		if t.Expires.After(began) {
			names = append(names, t.Name)
		}
	}

	if names != nil {
		progress(i18n.Textf("these tokens work, also if they were removed after the backup: %s",
			strings.Join(names, ", ")))
	}

	return client.Stream(ctx, c, api.GetHistory, api.HistoryQuery{}, func(r api.Record) error {
		if r.Kind == managerd.TakeoverRecord && !r.At.Before(began) {
			progress(r.Text)
		}
		return nil
	})
}

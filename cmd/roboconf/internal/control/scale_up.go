package control

import (
	"context"

	"github.com/roboconf/workbench/catalogue/edit"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/names"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/cmd/roboconf/internal/up"
	"github.com/roboconf/workbench/internal/i18n"
)

// ScaleForUp implements roboconf up --scale. It edits the model as roboconf scale does, even if nothing runs yet.
func ScaleForUp(ctx context.Context, s cli.Streams, h *reach.Host, q up.Scaling) error {
	sc := scaler{streams: s, host: h, dir: q.Dir, isForUp: true}
	sc.format = q.Format

	before, err := sc.readStatus(ctx)
	if err != nil {
		return err
	}

	draft, err := edit.Open(q.Dir)
	if err != nil {
		return err
	}

	counts, err := parseCounts(names.FromModel(draft.Model().App), q.Counts)
	if err != nil {
		return err
	}

	for _, c := range counts {
		if c.To == 0 {
			return i18n.Errorf("--scale needs at least one replica; name the services to start instead, "+
				"or use roboconf stop %s", c.Service)
		}
	}

	change, err := editCounts(ctx, draft, counts)
	if err != nil {
		return err
	}

	change.Translate(s.Language())
	if q.DryRun {
		return sc.preview(counts, change)
	}

	return sc.deploy(ctx, counts, change, before, q.Apply)
}

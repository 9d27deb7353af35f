package up

import (
	"cmp"
	"context"
	"time"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/deployment/removal"
)

// Request says where another command wants the files of an application to be applied.
type Request struct {
	Dir         string
	Environment string // "" for the lab
	Yes         bool   // do not ask, unless the plan can lose data
	DryRun      bool   // only show the plan
	Format      string // text or json; "" is text
}

// Apply applies the files of an application and waits for the result, as roboconf up -d or roboconf deploy does. It
// returns cli.ErrRefused if the user declines the plan.
func Apply(ctx context.Context, s cli.Streams, h *reach.Host, q Request) error {
	o := options{
		host:        h,
		environment: q.Environment,
		upgrade:     q.Yes && q.Environment != "",
		heartbeat:   time.Second,
		grace:       removal.Grace,
		format:      cmp.Or(q.Format, "text"),
	}

	if q.DryRun {
		o.planOnly = true
		return o.showPlan(ctx, s, q.Dir)
	}

	if q.Environment != "" && !q.Yes {
		o.cannotAsk = !cli.IsTerminal(s.In)
		o.question = i18n.Textf("Do this in %s?", q.Environment)
	}

	o.until = "started"
	return o.run(ctx, s, q.Dir)
}

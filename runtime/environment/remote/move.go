package remote

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/api/planline"
)

// moveGuard prevents an environment from starting empty on another server without the user's consent. The client has to
// check this, because a new server knows nothing about the previous one.
type moveGuard struct {
	*Application
	next        client.Transport
	environment string
	last        location
}

// guardMoves wraps a transport so that it keeps Options.Last up to date, and checks requests against it.
func (r *Application) guardMoves(next client.Transport) client.Transport {
	if r.Last == "" {
		return next
	}

	name := r.env.Name
	return func(ctx context.Context, request client.Request, take client.Take) error {
		last, err := r.Last.read()
		if err != nil {
			return err
		}
		return moveGuard{r, next, name, last}.transport(ctx, request, take)
	}
}

// transport forwards a request to g.next. It adds a warning to the plan for a move, requires consent to apply that
// plan, and records the new location.
func (g moveGuard) transport(ctx context.Context, request client.Request, take client.Take) error {
	switch q := request.Parameters.(type) {
	case *api.PlanQuery:
		take = withPlanChange(take, func(p *api.Plan) error { return g.markIfMoved(ctx, p) })

	case *api.RehearsalQuery:
		q.Digest = strings.TrimSuffix(q.Digest, g.digestSuffix())

	case *api.ManagerRequest:
		if q.Approval != (api.Approval{}) {
			if err := g.checkMoveApproval(ctx, planQueryOf(*q), &q.Approval, q.Keep); err != nil {
				return err
			}
		}

	case *api.ApplyRequest:
		if err := g.checkMoveApproval(ctx, q.PlanQuery, &q.Approval, false); err != nil {
			return err
		}
		take = g.withLocationRecording(ctx, take)

	case *api.DataRestoreRequest, *api.RestoreRequest:
		err := g.next(ctx, request, take)
		if err == nil {
			g.recordLocation(ctx, g.last)
		}
		return err

	case *api.RemovalRequest:
		return g.guardRemoval(ctx, len(q.Lost) > 0, func() error { return g.next(ctx, request, take) })
	}

	return g.next(ctx, request, take)
}

// detectMove returns the location that the files name, and whether it differs from the last one.
func (g moveGuard) detectMove(ctx context.Context) (now location, moved bool, err error) {
	if g.last.App == "" || g.Restores {
		return now, false, nil
	}

	if _, err := g.detectStage(ctx); err != nil {
		return now, false, err
	}

	now, err = g.currentLocation(ctx, g.last)
	return now, !now.hasDataOf(g.last), err
}

// digestSuffix returns the text that is appended to the digest of a plan that leaves the last location, so that the
// digest of no other plan can confirm it.
func (g moveGuard) digestSuffix() string {
	return fmt.Sprintf("%.4x", sha256.Sum256([]byte(g.last.App+"\x00"+g.last.Identity)))
}

// markIfMoved changes a first plan at a new location so that it counts as losing data. For a plan of an existing
// deployment, it records the current location instead.
func (g moveGuard) markIfMoved(ctx context.Context, p *api.Plan) error {
	if !p.New {
		g.recordLocation(ctx, g.last)
		return nil
	}

	if _, moved, err := g.detectMove(ctx); err != nil || !moved {
		return err
	}

	loss := i18n.Textf("%s was last deployed on %s as %s; this plan starts it without that data, and stops nothing "+
		"there. To keep the data, undo the change of the server or account, or restore a backup with roboconf "+
		"backup restore",
		g.environment, g.last.Host, g.last.App)
	if g.last.App != g.name {
		loss = i18n.Textf("%s was last deployed on %s as %s; under another name it starts without that data, and "+
			"the previous one keeps running. To keep the data, undo the change of name in the descriptor",
			g.environment, g.last.Host, g.last.App)
	}

	warning := planline.Warningf(loss)
	p.Confirm = g.environment
	p.LosesData = true
	p.Digest += g.digestSuffix()
	p.Steps = append(p.Steps, api.Step{Do: "start", Path: "/", Loss: loss})
	p.Notes = append(p.Notes, warning.Text)
	p.SetLines(append([]planline.Line{warning}, p.Lines...))

	return nil
}

// checkMoveApproval refuses a move to which the user has not consented. Otherwise it changes the digests in a to the
// ones that the server knows. If onlyPrepares is set, the user has agreed to prepare the server, and confirms the plan
// later.
func (g moveGuard) checkMoveApproval(ctx context.Context, q api.PlanQuery, a *api.Approval, onlyPrepares bool) error {
	switch now, moved, err := g.detectMove(ctx); {
	case err != nil:
		return err
	case !moved && now.hasOnlyVolume: // a machine with another id will have the data
		return g.Last.remove()
	case !moved:
		return nil
	}

	p, err := client.Get(ctx, &client.Client{Transport: g.transport}, api.GetPlan, q)
	if err == nil && p.New && !onlyPrepares {
		err = checkLoss(p, *a, api.CallerOf(ctx).Confirmed)
	}

	if err == nil {
		a.Digest = strings.TrimSuffix(a.Digest, g.digestSuffix())
		a.Shown = strings.TrimSuffix(a.Shown, g.digestSuffix())
	}

	return err
}

// checkLoss returns the error that a manager would return for a plan that loses data, or nil if the plan is approved.
// answer is the name that the user has typed.
func checkLoss(p api.Plan, a api.Approval, answer string) error {
	if err := cmp.Or(p.Is(a.Digest), p.Is(a.Shown), p.Blocked()); err != nil {
		return err
	}

	refusal := api.ErrConfirm
	switch {
	case a.Upgrade:
		refusal = api.ErrLosesData
	case a.Digest != "":
		return nil
	case answer != "":
		return api.CheckName(answer, p.Confirm)
	}

	return refusal.With("environment", p.Confirm).With("digest", p.Digest).
		WithText("losses", i18n.Join("\n", p.Losses()...)).
		Errorf("the plan can lose data, so it is no mere upgrade: if that is right, give only its digest %s", p.Digest)
}

// withLocationRecording wraps take so that the location is recorded as soon as it has a release, whatever the result of
// that release.
func (g moveGuard) withLocationRecording(ctx context.Context, take client.Take) client.Take {
	return func(text json.RawMessage) error {
		var part api.ApplyPart
		if i18n.Unmarshal(text, &part) == nil && part.Release != 0 {
			g.recordLocation(ctx, g.last)
		}
		return take(text)
	}
}

// guardRemoval sends a removal, and forgets the last location if the removal has reached it. Finding nothing at another
// location is an error.
func (g moveGuard) guardRemoval(ctx context.Context, lost bool, send func() error) error {
	g.mu.Lock()
	undoes := g.firstPushPending // a failed first push only removes its own empty deployment
	g.mu.Unlock()

	if undoes || g.last.App == "" {
		return send()
	}

	if _, err := g.detectStage(ctx); err != nil && !lost {
		return err
	}

	now, err := g.currentLocation(ctx, g.last)
	if err != nil {
		return err
	}

	err = send()
	switch absent := errors.Is(err, api.ErrNoDeployment); {
	case absent && !now.hasDataOf(g.last):
		return g.Last.movedError(g.last, g.environment)
	case absent, err == nil && (now.hasDataOf(g.last) || (now.App == g.last.App && now.Host == g.last.Host)):
		return cmp.Or(g.Last.remove(), err)
	}

	return err
}

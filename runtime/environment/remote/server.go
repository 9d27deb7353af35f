package remote

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/internal/sys/linuxbin"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
)

// stage says how far the one server of an environment is prepared.
type stage int

const (
	unseen stage = iota
	uncreated
	withoutEngine
	prepared // also any other host of a manager
)

// detectStage finds out the stage. A server with a deployment counts as prepared, even if its engine is down. That is
// not so for a new machine, which has the deployment from the volume of a former one.
func (r *Application) detectStage(ctx context.Context) (_ stage, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()

	if !r.env.OneServer() || r.stage == prepared {
		return prepared, nil
	}

	if r.Machine != nil && r.stage <= uncreated {
		found, err := r.Machine.Find(ctx)
		r.off = nil
		if errors.Is(err, ErrMachineOff) { // a push starts it
			r.off = err
			err = nil
		}

		if err != nil || found.Host == (environment.Host{}) {
			return uncreated, err
		}

		r.expires = found.Expires
		r.ssh.reconnect(found.Host)
	}

	r.state, err = r.conn.Inspect(ctx, r.folder())
	if err != nil {
		return unseen, err
	}

	r.survey = nil
	r.inspected = true

	if !r.state.Deployed || (r.Machine != nil && !r.state.Unit) {
		said, err := r.conn.call(ctx, r.sudoPassword(), "survey")
		if err != nil {
			return unseen, err
		}
		r.survey = new(surveyOf(said))
	}

	r.stage = prepared
	if r.survey != nil && r.survey.engine != engineAnswers {
		r.stage = withoutEngine
	} else if r.state.Deployed {
		r.survey = nil
	}

	return r.stage, nil
}

// sudoPassword returns the input for the commands of host.sh that need root. An overview reads no secret.
func (r *Application) sudoPassword() io.Reader {
	value := r.env.Server["embedded.sudo.password"]
	if r.Glance || !isStored(value) {
		return nil
	}

	password, _, _ := secret.Resolve(value, platform.OwnSecret) // without it, the plan says how to store it
	return strings.NewReader(password + "\n")
}

func isStored(value string) bool {
	return !slices.ContainsFunc(secret.References(value), func(r secret.Reference) bool {
		return r.Kind != secret.Kept
	})
}

// beforeServer answers a request unless that needs the gateway on the server. Only an approved plan prepares that.
func (r *Application) beforeServer(
	ctx context.Context, request client.Request, take client.Take,
) (done bool, err error) {
	removal, removes := request.Parameters.(*api.RemovalRequest)
	stage, err := r.detectStage(ctx)
	if removes && r.Machine != nil && ((err == nil && stage != prepared) || (err != nil && len(removal.Lost) > 0)) {
		return true, r.removeSilentMachine(ctx, removal.Volumes, err != nil, take)
	} else if err != nil {
		return true, err
	}

	switch q := request.Parameters.(type) {
	case *api.PreflightQuery:
		if stage != prepared {
			return true, r.preflight(ctx, take)
		}

	case *api.PlanQuery, *api.RehearsalQuery:
		if stage != prepared {
			return true, r.planWithoutServer(ctx, request, take)
		}

	case *api.ManagerRequest:
		if q.Approval != (api.Approval{}) {
			if stage != prepared {
				err = r.checkApproval(ctx, *q)
			}
			if err == nil {
				err = r.PrepareServer(ctx)
			}
			return err != nil, err
		} else if stage != prepared && !q.Known {
			return true, api.ErrRestart.With(api.ArgInstalls, "true")
		}

	case *api.None:
		if stage != prepared && request.Traits&api.AnyHost != 0 { // without an engine, there are no volumes or orphans
			return true, nil
		}

	case *api.ApplyRequest:
		if stage == prepared {
			err = r.PrepareServer(ctx) // the firewall or the end of a machine may have changed
			return err != nil, err
		}
	}

	if stage == uncreated {
		r.mu.Lock()
		defer r.mu.Unlock()
		return true, cmp.Or(r.off, r.notDeployed())
	}

	return false, nil
}

// checkApproval does what a gateway would: it refuses another plan than the one that the user has seen.
func (r *Application) checkApproval(ctx context.Context, q api.ManagerRequest) error {
	p, err := client.Get(ctx, &client.Client{Transport: r.send}, api.GetPlan, planQueryOf(q))
	return cmp.Or(err, p.Is(q.Digest), p.Is(q.Shown), p.Blocked())
}

func planQueryOf(q api.ManagerRequest) api.PlanQuery {
	return api.PlanQuery{Choices: q.Choices, Restart: q.Restart, AtOnce: q.AtOnce, FreePorts: q.FreePorts}
}

// planWithoutServer asks Options.StandIn. If the images are not built yet, the plan only prepares the server.
func (r *Application) planWithoutServer(ctx context.Context, request client.Request, take client.Take) error {
	if request.Path != api.GetPlan.Path {
		return r.standIn.Transport(ctx, request, take)
	}

	r.mu.Lock()
	off := r.off != nil
	r.mu.Unlock()

	if off {
		return r.planLater("the plan of the application follows when the server runs", take)
	}

	// only the server knows volumes
	err := r.standIn.Transport(ctx, request, changingPlan(take, func(p *api.Plan) error {
		p.SetLines(slices.DeleteFunc(p.Lines, func(l planline.Line) bool { return l.Topic == planline.Volume }))
		return nil
	}))
	if api.Arg(err, api.ArgUnbuilt) == "" {
		return err
	}

	return r.planLater("the plan of the application follows when its images are built", take)
}

// planLater passes on a plan with only a note.
func (r *Application) planLater(note i18n.Text, take client.Take) error {
	p := api.Plan{App: r.name, New: true, Digest: r.env.Digest()}
	p.SetLines([]planline.Line{planline.Notef(note)})
	return pass(p, take)
}

func pass[V any](value V, take client.Take) error {
	text, err := i18n.Marshal(value)
	if err != nil {
		return err
	}
	return take(text)
}

func (r *Application) preflight(ctx context.Context, take client.Take) error {
	review, err := r.review(ctx)
	if err != nil {
		return err
	}

	need := api.Requirement{Name: "server", Found: "a push can use it", Problem: i18n.Join("; ", review.Blockers...)}
	return pass(api.Preflight{Where: "containers on one server", Needs: []api.Requirement{need}}, take)
}

// review returns what a plan says about the host of the manager.
func (r *Application) review(ctx context.Context) (all MachineReview, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	defer func() { all.Blockers = append(all.Blockers, r.backupBlockers(ctx)...) }()

	if r.Machine != nil {
		if all, err = r.Machine.Review(ctx); err != nil || r.stage <= uncreated {
			if r.off == nil {
				all.Lines = append(all.Lines, installation())
			}
			return all, err
		}
	}

	if reason := r.lineAdded(); reason != "" {
		all.Blockers = append(all.Blockers, reason)
	}

	boots := r.state.Boots || r.Pod != nil
	if s := r.survey; s != nil {
		own := s.review(r.conn.String(), target.ServerSettings(r.env.Target)[targetkeys.Domain] != "")
		all.Lines = append(all.Lines, own.Lines...)
		all.Blockers = append(all.Blockers, own.Blockers...)
		boots = boots || (s.root && s.systemd)
	}

	if !boots {
		all.Lines = append(all.Lines, planline.Warningf("the manager will not start with %s, so backups, repairs and "+
			"alarms end at a reboot; it needs systemd and sudo, or cron", r.conn.String()))
	}

	return all, nil
}

// withReview returns a function that adds the review to a plan, and passes that on.
func (r *Application) withReview(ctx context.Context, take client.Take) client.Take {
	return changingPlan(take, func(p *api.Plan) error {
		review, err := r.review(ctx)
		review.addTo(p)
		return err
	})
}

func changingPlan(take client.Take, change func(*api.Plan) error) client.Take {
	return changing(take, change)
}

// changing returns a function that changes an answer, and passes that on.
func changing[V any](take client.Take, change func(*V) error) client.Take {
	return func(text json.RawMessage) error {
		var v V
		if err := i18n.Unmarshal(text, &v); err != nil {
			return err
		}

		if err := change(&v); err != nil {
			return err
		}

		return pass(v, take)
	}
}

// PrepareServer creates the one server of the environment, and gives it an engine. The user must have approved that.
func (r *Application) PrepareServer(ctx context.Context) error {
	if r.Machine != nil {
		created, err := r.Machine.Create(ctx, r.Progress)
		if err != nil {
			return err
		}
		r.mu.Lock()
		r.expires = created.Expires
		r.mu.Unlock()
	}

	stage, err := r.detectStage(ctx)
	if stage == withoutEngine && err == nil {
		if err = r.installEngine(ctx); err == nil {
			stage, err = r.detectStage(ctx)
		}
	}

	if err == nil && stage != prepared {
		err = i18n.Errorf("Docker does not answer on %s; see sudo journalctl -u docker there", r.conn.String())
	}

	return err
}

func (r *Application) installEngine(ctx context.Context) error {
	r.mu.Lock()
	defer r.mu.Unlock()

	if err := (api.Plan{Blockers: r.survey.review(r.conn.String(), false).Blockers}).Blocked(); err != nil {
		return err
	}

	r.Progress(i18n.Textf("setting up Docker on %s", r.conn.String()))
	_, err := r.conn.call(ctx, r.sudoPassword(), "docker")
	err = errors.Join(err, r.tunnel.close())
	r.tunnel = nil
	r.ssh.reconnect(r.ssh.host) // an account gets a new group with its next login

	return err
}

// Prepared reports whether PrepareServer has nothing to create or install.
func (r *Application) Prepared(ctx context.Context) (bool, error) {
	stage, err := r.detectStage(ctx)
	return stage == prepared, err
}

// Processor returns that of the one server, such as amd64; "" while that does not exist.
func (r *Application) Processor(ctx context.Context) (string, error) {
	_, err := r.detectStage(ctx)
	r.mu.Lock()
	defer r.mu.Unlock()
	return linuxbin.Processor(strings.TrimPrefix(r.state.System, "Linux ")), err
}

// Engine returns an address of the engine of the one server; "" until that is prepared.
func (r *Application) Engine(ctx context.Context) (string, error) {
	if stage, err := r.detectStage(ctx); err != nil || stage != prepared {
		return "", err
	}

	r.mu.Lock()
	defer r.mu.Unlock()

	if err := r.open(ctx, true); err != nil { // the tunnel keeps the connection open
		return "", err
	}

	return r.ssh.forwardEngine(ctx)
}

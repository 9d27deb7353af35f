package deployment

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/roboconf/workbench/internal/trust"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/feed"
)

// Proposal is a plan with what a user has to give or allow before it can be applied.
type Proposal struct {
	api.Plan
	Doable   int             `json:"doable"`             // how many of its lines are steps that can be done
	HostUses []trust.Use     `json:"hostUses,omitempty"` // of this host, by its machines
	Secrets  []string        `json:"secrets,omitempty"`  // names of those that its machines need
	Unused   []string        `json:"unused,omitempty"`   // images that its files name in vain, see Site.Unused
	Version  *api.AppVersion `json:"version,omitempty"`  // that it returns to; nil for the files of the user
}

// Propose returns the plan of the process that manages a deployment, see Site.Update.
func Propose(ctx context.Context, f Record, back bool) (Proposal, error) {
	return UpdateQuery{Back: back}.Propose(ctx, f)
}

// AwaitStarted waits until every instance of a managed deployment is started. It returns ErrStuck when that does not happen, see Site.Started.
func AwaitStarted(ctx context.Context, f Record) error {
	all, err := one[bool](ctx, f, getStarted)
	if err == nil && !all {
		return ErrStuck
	}
	return err
}

// Follow passes the events after a revision to take, until ctx or the process that manages the deployment ends.
func Follow(ctx context.Context, f Record, since uint64, each bool, take func(feed.Event) error) error {
	return f.subscribe(ctx, getEvents, eventQuery{since, each}, func(text json.RawMessage) error {
		var e feed.Event
		if err := json.Unmarshal(text, &e); err != nil {
			return fmt.Errorf("read an event: %w", err)
		}
		return take(e)
	})
}

// Attach stays connected to the process that manages a deployment, until ctx or that process ends. first hears whether no other program attends: then
// this one decides when the deployment ends.
func Attach(ctx context.Context, f Record, first func(bool)) error {
	return f.subscribe(ctx, getAttend, nil, func(text json.RawMessage) error {
		var alone bool
		err := json.Unmarshal(text, &alone)
		if err == nil {
			first(alone)
		}
		return err
	})
}

// WaitExit waits until the process that managed a deployment has ended, and reports whether it removed the deployment. That is not known of other hosts.
func WaitExit(ctx context.Context, f Record) (bool, error) {
	if f.via != "" {
		return false, nil
	}
	unlock, err := waitLock(ctx, f)
	if unlock != nil {
		unlock()
	}
	return err == nil && unlock == nil, err
}

// Silent reports whether the manager of a deployment has its socket open but does not react, see api.Ping.
func Silent(ctx context.Context, f Record) bool {
	at, err := f.socket()
	if err == nil && at == "" {
		at = f.sharedSocket()
	}
	return err == nil && errors.Is(api.Ping(ctx, at), api.ErrUnresponsive)
}

// subscribe is ask for a response without an end. It outlasts a manager that is suspended for a while.
func (f Record) subscribe(ctx context.Context, route string, parameters any, take func(json.RawMessage) error) error {
	return f.ask(api.WithTimeout(ctx, api.Never), route, parameters, take)
}

// one returns the only value of a response. There may be parameters.
func one[T any](ctx context.Context, f Record, route string, parameters ...any) (value T, err error) {
	var q any
	if len(parameters) > 0 {
		q = parameters[0]
	}
	err = f.ask(ctx, route, q, func(text json.RawMessage) error { return json.Unmarshal(text, &value) })
	return value, err
}

// Managed returns the deployment of an application folder if a process manages it. The application may still have to join a deployment with the name
// domain, see Join.
func (h Host) Managed(ctx context.Context, domain, dir string) (Record, api.Status, bool) {
	f, st, err := h.FindManager(ctx, domain, dir)
	return f, st, err == nil
}

// FindManager is Managed with the reason why no process answers, such as api.ErrUnresponsive.
func (h Host) FindManager(ctx context.Context, domain, dir string) (Record, api.Status, error) {
	dir, environment := SplitReference(dir)
	source, err := absolute(dir)
	if err != nil {
		return Record{}, api.Status{}, err
	}
	folder, err := folderFor(h.Root, domain, source, environment)
	if err != nil {
		return Record{}, api.Status{}, err
	}
	f, err := h.read(folder)
	if err != nil {
		return Record{}, api.Status{}, err
	}
	f = f.chosen(source)
	st, err := one[api.Status](ctx, f, getStatus)
	return f, st, err
}

// StopManager asks the process that manages a deployment to leave it to another one, and waits until it did. Machines keep running.
func StopManager(ctx context.Context, f Record) error {
	if err := f.ask(ctx, postLeave, nil, nil); err != nil && !errors.Is(err, api.ErrNoManager) {
		return err
	}
	_, err := WaitExit(ctx, f)
	return err
}

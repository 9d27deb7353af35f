package deployment

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/deployment/updates"
	"github.com/roboconf/workbench/runtime/manager"
)

// A manager of version 1 of the API has the state at a route of its own, without revisions. It takes models and
// operations without words in the form of its store. It refuses the parameters that replace those.

// sendOrTranslate sends a request. If such a manager refuses it, it sends what that manager understands.
func (f Record) sendOrTranslate(ctx context.Context, r client.Request, take client.Take) error {
	err := f.send(ctx, r, take)
	events, _ := r.Parameters.(api.EventQuery)
	op, _ := r.Parameters.(api.OperationRequest)
	if !errors.Is(err, api.ErrRefused) || !events.State && op.Add == nil && op.Execute == nil {
		return err
	}
	st, unknown := f.Manager().Status(ctx)
	switch {
	case unknown != nil || st.API > 1:
		return err
	case events.State:
		return f.eventsOfVersion1(ctx, events, st.Revision, func(u api.Update) error {
			text, err := json.Marshal(u)
			if err != nil {
				return err
			}
			return take(text)
		})
	}
	var q struct {
		Encoded []byte `json:"encoded"`
	}
	do, err := op.Op()
	if err == nil {
		q.Encoded, err = manager.EncodeEvent(manager.Do{Op: do})
	}
	if err != nil {
		return err
	}
	r.Parameters = q
	return f.send(ctx, r, take)
}

// eventsOfVersion1 makes the stream with the state from several responses. The manager is at a revision.
func (f Record) eventsOfVersion1(ctx context.Context, q api.EventQuery, at uint64, send func(api.Update) error) error {
	if err := q.Check(); err != nil {
		return err
	}
	c := f.Manager()
	s := updates.Source{Views: f.viewsOfVersion1, Events: c.Events, Facts: f.readFacts, AgentLog: f.readAgentLog}
	s.Output = func(ctx context.Context, q api.LogQuery, take func(api.LogLine) error) error {
		return client.Stream(ctx, c, api.GetLogs, q, take)
	}
	// If something happens while records are read, it is not known whether they include it.
	for try, before := 0, uint64(0); q.History > 0 && try < 3 && at != before; try++ {
		s.History, s.HistoryErr = client.List(ctx, c, api.GetHistory, api.HistoryQuery{Limit: q.History})
		st, err := c.Status(ctx)
		if err != nil {
			return err
		}
		before, at = at, st.Revision
	}
	if err := s.Views(ctx, func(v api.View) error { s.First = v; return io.EOF }); err != io.EOF {
		return err
	}
	s.First.Revision = at
	return s.Send(ctx, q, send)
}

// viewPart is a value of GET /v1/view.
type viewPart struct {
	api.StateChange
	Version     uint64             `json:"version"`
	Application []byte             `json:"application"` // the operation that would create it
	Template    manager.TemplateID `json:"template"`
	Damaged     string             `json:"damaged"`
}

// viewsOfVersion1 passes on the view of the application, then each new one.
func (f Record) viewsOfVersion1(ctx context.Context, take func(api.View) error) error {
	var v api.View
	route := api.Route[api.None, viewPart]{Endpoint: api.Endpoint{Method: http.MethodGet, Path: "/v1/view"}}
	return client.Stream(ctx, f.Manager(), route, api.None{}, func(part viewPart) error {
		if part.Application != nil {
			event, err := manager.DecodeEvent(part.Application)
			if err != nil {
				return fmt.Errorf("read the state of the deployment: %w", err)
			}
			do, _ := event.(manager.Do)
			create, _ := do.Op.(manager.Create)
			a := api.App{Statuses: v.App.Statuses, Automation: v.App.Automation, Damaged: part.Damaged}
			if t := create.Template; t != nil {
				d := t.Descriptor
				a.Name, a.Description, a.ExportsPrefix, a.Exports = d.Name, d.Description, d.ExportsPrefix, d.Exports
				a.Template, a.Graph, a.Instances, a.Recipes = part.Template, t.Graph, t.Instances, create.Recipes
			}
			v.App = a
		}
		v = v.With(part.StateChange)
		v.App.Version = part.Version
		return take(v)
	})
}

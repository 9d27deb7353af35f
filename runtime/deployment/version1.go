package deployment

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/deployment/updates"
	"github.com/roboconf/workbench/runtime/manager"
)

// This file talks to managers with version 1 of the API. Such a manager serves the state at a separate route, without
// revisions. It exchanges models, and operations that have no textual form, in the encoding of its store. It refuses
// the newer parameters that replace these.

// sendOrTranslate sends a request. If a version 1 manager refuses it, it sends an equivalent request that such a
// manager understands.
func (h Handle) sendOrTranslate(ctx context.Context, r client.Request, take client.Take) error {
	err := h.sendRequest(ctx, r, take)
	if !errors.Is(err, api.ErrRefused) {
		return err
	}

	switch q := r.Parameters.(type) {
	case *api.EventQuery:
		if !q.State { // Without State, a refusal may mean that the manager is stopping.
			break
		}

		if st, old := h.hasVersion1(ctx); old {
			return h.eventsOfVersion1(ctx, *q, st.Revision, func(u api.Update) error {
				text, err := json.Marshal(u)
				if err != nil {
					return err
				}
				return take(text)
			})
		}

	case *api.OperationRequest:
		if _, old := h.hasVersion1(ctx); old && q.Operation == "" {
			r.Parameters, err = encodeOperation(*q)
			if err == nil {
				return h.sendRequest(ctx, r, take)
			}
		}
	}

	return err
}

// hasVersion1 returns the status of the manager, and reports whether it uses version 1 of the API.
func (h Handle) hasVersion1(ctx context.Context) (api.Status, bool) {
	st, err := h.Manager().Status(ctx)
	return st, err == nil && st.API <= 1
}

// encodeOperation returns the request body for an operation that has no textual form.
func encodeOperation(q api.OperationRequest) (map[string][]byte, error) {
	op, err := q.Op()
	if err != nil {
		return nil, err
	}

	const format = 4 // the format of the store at commit 7c6d33f
	text, err := manager.EncodeEventAs(manager.Do{Op: op}, format)
	return map[string][]byte{"encoded": text}, err
}

// eventsOfVersion1 builds the stream of updates with the state from several responses of a version 1 manager. at is the
// current revision of that manager.
func (h Handle) eventsOfVersion1(ctx context.Context, q api.EventQuery, at uint64, send func(api.Update) error) error {
	if err := q.Check(); err != nil {
		return err
	}

	c := h.Manager()
	s := updates.Source{Views: h.viewsOfVersion1, Events: c.Events, Facts: h.readFacts, AgentLog: h.readAgentLog}
	s.Output = func(ctx context.Context, q api.LogQuery, take func(api.LogLine) error) error {
		return client.Stream(ctx, c, api.GetLogs, q, take)
	}

	// If the revision changes while the history is read, it is not known whether the history includes that change.
	for try, before := 0, uint64(0); q.History > 0 && try < 3 && at != before; try++ {
		s.History, s.HistoryErr = client.List(ctx, c, api.GetHistory, api.HistoryQuery{Limit: q.History})
		st, err := c.Status(ctx)
		if err != nil {
			return err
		}
		before = at
		at = st.Revision
	}

	if err := s.Views(ctx, func(v api.View) error {
		s.First = v
		return io.EOF
	}); err != io.EOF {
		return err
	}

	s.First.Revision = at
	return s.Send(ctx, q, send)
}

// viewPart is a value of GET /v1/view.
type viewPart struct {
	api.StateChange
	Version     uint64             `json:"version"`
	Application []byte             `json:"application"` // the encoded operation that would create the application
	Template    manager.TemplateID `json:"template"`
	Damaged     string             `json:"damaged"`
}

// viewsOfVersion1 passes the current view of the application to take, then each new view.
func (h Handle) viewsOfVersion1(ctx context.Context, take func(api.View) error) error {
	var v api.View
	route := api.Route[api.None, viewPart]{Endpoint: api.Endpoint{Method: http.MethodGet, Path: "/v1/view"}}
	return client.Stream(ctx, h.Manager(), route, api.None{}, func(part viewPart) error {
		if part.Application != nil {
			event, err := manager.DecodeEvent(part.Application)
			if err != nil {
				return i18n.Errorf("read the state of the deployment: %w", err)
			}

			do, _ := event.(manager.Do)
			create, _ := do.Op.(manager.Create)
			a := api.App{Statuses: v.App.Statuses, Automation: v.App.Automation, Damaged: part.Damaged}
			if t := create.Template; t != nil {
				d := t.Descriptor
				a.Name = d.Name
				a.Description = d.Description
				a.ExportsPrefix = d.ExportsPrefix
				a.Exports = d.Exports
				a.Template = part.Template
				a.Graph = t.Graph
				a.Instances = t.Instances
				a.Recipes = create.Recipes
			}

			v.App = a
		}

		v = v.With(part.StateChange)
		v.App.Version = part.Version
		return take(v)
	})
}

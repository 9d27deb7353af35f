package deployment

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"reflect"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/deployment/brokers"
	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/manager/operation"
)

// Requests of other programs, see docs/reference/api.md. Their answers are the types of this package.
const (
	getStatus   = "GET /v1/status"
	getEvents   = "GET /v1/events"
	getHistory  = "GET /v1/history"
	getLogs     = "GET /v1/logs"
	getWhy      = "GET /v1/why"
	getPlan     = "GET /v1/plan"
	getView     = "GET /v1/view"
	getStarted  = "GET /v1/started"
	getResult   = "GET /v1/result"
	getAttend   = "GET /v1/attend"
	postApply   = "POST /v1/apply"
	postLetters = "POST /v1/dead-letters"
	postBroker  = "POST /v1/broker"
	postFault   = "POST /v1/faults"
	postDo      = "POST /v1/operations"
	postDown    = "POST /v1/down"
	postLeave   = "POST /v1/leave"

	getExternals = "GET /v1/externals"
	getDrifts    = "GET /v1/drifts"
	postDrifts   = "POST /v1/drifts"
	postJoin     = "POST /v1/applications"
	// ofApplication is the beginning of the same requests for another application than the first one.
	ofApplication = "/v1/applications/"
	ofFirst       = "/v1/"
)

// The parameters of requests that have no type of their own.
type (
	noQuery    struct{}
	eventQuery struct {
		Since uint64 `json:"since,omitempty"` // revision of the last event that is known; 0: from now on
		Each  bool   `json:"each,omitempty"`  // do not merge changes of an instance that follow at once
	}
	planQuery struct {
		Back    bool `json:"back,omitempty"`    // see Site.Update
		Restart bool `json:"restart,omitempty"` // the same
	}
	historyQuery struct {
		Limit  int    `json:"limit,omitempty"`  // only this number of the newest records; 0 for all
		Before uint64 `json:"before,omitempty"` // only those with a lower seq; 0 for no limit
	}
	pathQuery struct {
		Path string `json:"path"`
	}
	joinQuery struct {
		Source string `json:"source"` // the folder of an application
	}
	brokerQuery struct {
		Broker string `json:"broker"`
	}
	faultQuery struct {
		Fault string `json:"fault"` // a line of docs/reference/operations.md, like the next one
	}
	operationQuery struct {
		Operation string `json:"operation,omitempty"`
		Encoded   []byte `json:"encoded,omitempty"` // instead, for what has no words: a manager.Do as the manager stores it
	}
)

// Validate refuses a relative folder, because the manager does not know the working directory of its client.
func (q joinQuery) Validate() error {
	if !filepath.IsAbs(q.Source) {
		return fmt.Errorf("add the application of %q: give the absolute path of its folder", q.Source)
	}
	return nil
}

// routes answers other programs of this user.
func (s *Running) routes() *api.Routes {
	var r api.Routes
	find := func(name string) (*api.Routes, error) {
		of, err := s.of(cmp.Or(name, s.Current().Stored.Name))
		if err != nil {
			return nil, err
		}
		return of.ownRoutes(), nil
	}
	r.Nest(ofApplication+"{name}/", find)
	r.Nest(ofFirst, find)
	return &r
}

// ownRoutes answers what concerns one application, or the whole deployment.
func (s *Running) ownRoutes() *api.Routes {
	var r api.Routes
	api.Handle(&r, getStatus, func(_ context.Context, _ noQuery, send func(any) error) error { return send(s.Status()) })
	api.Handle(&r, getEvents, s.sendEvents)
	api.Handle(&r, getHistory, func(_ context.Context, q historyQuery, send func(any) error) error { return s.sendHistory(q, send) })
	api.Handle(&r, getLogs, s.logs)
	api.Handle(&r, getWhy, func(_ context.Context, q pathQuery, send func(any) error) error {
		app := s.present()
		e := s.Current().explained(app, q.Path)
		if e.State.Waits() {
			e.Advice = append(e.Advice, s.bindings(app.Graph, e.Component)...)
		}
		return send(e)
	})
	api.Handle(&r, getPlan, s.sendPlan)
	api.Handle(&r, getView, func(ctx context.Context, _ noQuery, send func(any) error) error { return s.sendView(ctx, send) })
	api.Handle(&r, getStarted, s.sendStarted)
	api.Handle(&r, getResult, s.sendResult)
	api.Handle(&r, getAttend, s.attend)
	api.Handle(&r, getExternals, func(_ context.Context, _ noQuery, send func(any) error) error { return send(s.externals()) })
	api.Handle(&r, getDrifts, func(ctx context.Context, _ noQuery, send func(any) error) error {
		app, _ := s.manager.App(s.Name)
		list, err := s.Current().drifts(ctx, s.infrastructure, app)
		if err != nil {
			return err
		}
		return send(append([]api.Drift{}, list...))
	})
	s.changing(&r)
	return &r
}

// changing registers the requests that change something.
func (s *Running) changing(r *api.Routes) {
	api.Handle(r, postApply, s.handleApply)
	api.Handle(r, postDrifts, func(ctx context.Context, q api.DriftRequest, _ func(any) error) error { return s.resolveDrift(ctx, q) })
	api.Handle(r, postJoin, func(_ context.Context, q joinQuery, _ func(any) error) error { return s.join(q.Source) })
	api.Handle(r, postLetters, func(ctx context.Context, q api.LetterRequest, send func(any) error) error {
		found, err := s.brokers.Letters(ctx, q)
		if err != nil {
			return err
		}
		return send(found)
	})
	api.Handle(r, postBroker, func(ctx context.Context, q brokerQuery, send func(any) error) error {
		choice := brokers.Choice(q.Broker)
		return s.record(ctx, "use the broker "+string(choice.Redacted()), func() error {
			return s.brokers.Switch(ctx, choice, func(text string) { _ = send(text) })
		})
	})
	api.Handle(r, postFault, func(ctx context.Context, q faultQuery, _ func(any) error) error {
		f, err := fault.Read(q.Fault)
		if err != nil {
			return err
		}
		return s.record(ctx, "fault "+q.Fault, func() error { return s.Break(ctx, f) })
	})
	api.Handle(r, postDo, func(ctx context.Context, q operationQuery, _ func(any) error) error {
		op, err := q.read()
		if err != nil {
			return err
		}
		return s.record(ctx, operation.Words(op), func() error { return s.Do(ctx, op) })
	})
	api.Handle(r, postLeave, func(ctx context.Context, _ noQuery, _ func(any) error) error {
		s.leaving.Do(func() { close(s.leaves) })
		<-ctx.Done()
		return nil
	})
	api.Handle(r, postDown, func(ctx context.Context, _ noQuery, send func(any) error) error { return s.handleDown(ctx, send) })
}

// sendStarted answers AwaitStarted.
func (s *Running) sendStarted(ctx context.Context, _ noQuery, send func(any) error) error {
	err := s.Started(ctx)
	s.manager.WriteReports() // who waited reads them next
	if errors.Is(err, ErrStuck) {
		return send(false)
	} else if err != nil {
		return err
	}
	return send(true)
}

// attend answers Attend.
func (s *Running) attend(ctx context.Context, _ noQuery, send func(any) error) error {
	defer s.attending.Add(-1)
	if err := send(s.attending.Add(1) == 1); err != nil {
		return err
	}
	select {
	case <-s.removed:
	case <-ctx.Done():
	}
	return nil
}

func (q operationQuery) read() (manager.Op, error) {
	if q.Encoded == nil {
		return operation.Read(q.Operation)
	}
	event, err := manager.DecodeEvent(q.Encoded)
	if err != nil {
		return nil, err
	}
	do, is := event.(manager.Do)
	if !is {
		return nil, fmt.Errorf("%T is not an operation", event)
	}
	return do.Op, nil
}

// queryOf describes an operation as text, if that says all of it.
func queryOf(op manager.Op) (operationQuery, error) {
	words := operation.Words(op)
	if same, err := operation.Read(words); err == nil && reflect.DeepEqual(same, op) {
		return operationQuery{Operation: words}, nil
	}
	text, err := manager.EncodeEvent(manager.Do{Op: op})
	return operationQuery{Encoded: text}, err
}

func (s *Running) sendEvents(ctx context.Context, q eventQuery, send func(any) error) error {
	merge := feed.Burst
	if q.Each {
		merge = 0
	}
	return s.Feed().Follow(ctx, q.Since, merge, func(e feed.Event) error {
		if e.App != "" && e.App != s.Name { // clients know how far they are
			e = feed.Event{Rev: e.Rev, Time: e.Time}
		}
		return send(e)
	})
}

// end requests the end of the deployment, and reports its progress until the server closes.
func (s *Running) end(ctx context.Context, send func(any) error) error {
	sub := s.Feed().Subscribe(0, 0)
	s.closing.Do(func() { close(s.ends) })
	err := sub.Follow(ctx, func(e feed.Event) error {
		if e.What != feed.Progress {
			return nil
		}
		return send(e.Text)
	})
	if ctx.Err() != nil || errors.Is(err, feed.ErrClosed) {
		return nil
	}
	return err
}

// ReadStatus returns the status of a deployment: from its manager, otherwise the stored one.
func ReadStatus(ctx context.Context, f Record) (api.Status, error) {
	var st api.Status
	err := f.askOrRead(ctx, getStatus, nil, func(part json.RawMessage) error { return json.Unmarshal(part, &st) }, func() (err error) {
		st, err = f.storedStatus()
		return err
	})
	if errors.Is(err, ErrHeld) || errors.Is(err, api.ErrUnresponsive) {
		return f.recordStatus(), err
	}
	if err != nil {
		return st, err
	}
	ports, err := Published(ctx, f)
	for i := range st.Instances {
		st.Instances[i].Published = ports[st.Instances[i].Path]
	}
	return st, err
}

// Published returns the ports of machines that are also open on this host, by path, such as 127.0.0.1:8080->80, separated by blanks.
func Published(ctx context.Context, f Record) (map[string]string, error) {
	if f.Machines != Containers || f.via != "" {
		return nil, nil
	}
	here := f.infrastructure(nil)
	defer here.close()
	all, err := f.existing(ctx, here)
	ports := map[string]string{}
	for _, m := range all {
		if m.Key.App == f.Name {
			ports[m.Key.Scope] = m.Published
		}
	}
	return ports, err
}

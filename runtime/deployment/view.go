package deployment

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd"
)

// View is the state of a deployment as the manager has it. Callers must not change what it refers to.
type View struct {
	App    managerd.App
	Faults []api.Fault
}

// viewPart is what changed in a View: fields that did not change are missing. Its form belongs to one version of the program.
type viewPart struct {
	Version uint64 `json:"version"`
	// Application is the operation that would create the application, as the manager stores it.
	Application []byte              `json:"application,omitempty"`
	Template    *manager.TemplateID `json:"template,omitempty"`
	Damaged     string              `json:"damaged,omitempty"`
	// Statuses are those of all instances if All is true, otherwise those that changed.
	Statuses []manager.Status `json:"statuses,omitempty"`
	All      bool             `json:"all,omitempty"`
	Faults   *[]api.Fault     `json:"faults,omitempty"`
	// Automation are the commands and rules, if they changed.
	Automation *manager.Automation `json:"automation,omitempty"`
}

const (
	// mergeInterval is the shortest time between two parts of a view: bursts are merged.
	mergeInterval = 50 * time.Millisecond
	// faultsEvery is how often faults are compared, which change without a version.
	faultsEvery = 300 * time.Millisecond
)

// sendView sends the view, then its changes until ctx ends.
func (s *Running) sendView(ctx context.Context, send func(any) error) error {
	last := View{}
	for first := true; ; first = false {
		app, _ := s.manager.App(s.Name)
		now := View{App: app, Faults: s.faults.List(s.Name)}
		part, err := now.since(last)
		if err != nil {
			return err
		}
		if first || part.Version != last.App.Version || part.Faults != nil {
			if err := send(part); err != nil {
				return err
			}
		}
		last = now
		pause := time.NewTimer(mergeInterval)
		select {
		case <-pause.C:
		case <-s.removed:
			pause.Stop()
			return nil
		case <-ctx.Done():
			pause.Stop()
			return nil
		}
		within, cancel := context.WithTimeout(ctx, faultsEvery)
		err = s.manager.Wait(within, s.Name, func(a managerd.App) bool { return a.Version != app.Version || a.Name != app.Name })
		cancel()
		if err != nil && !errors.Is(err, context.DeadlineExceeded) {
			return nil // the client or the manager ends
		}
	}
}

// since returns the difference to an earlier view.
func (v View) since(last View) (viewPart, error) {
	part := viewPart{Version: v.App.Version}
	if v.App.Graph != last.App.Graph || !sameList(v.App.Instances, last.App.Instances) || !sameList(v.App.Recipes, last.App.Recipes) || v.App.Name != last.App.Name || v.App.Damaged != last.App.Damaged {
		text, err := encodeApp(v.App)
		if err != nil {
			return part, err
		}
		part.Application, part.Template, part.Damaged = text, &v.App.Template, v.App.Damaged
	}
	part.All = !slices.EqualFunc(v.App.Statuses, last.App.Statuses, func(a, b manager.Status) bool { return a.Path == b.Path })
	for i, st := range v.App.Statuses {
		if part.All || !reflect.DeepEqual(st, last.App.Statuses[i]) {
			part.Statuses = append(part.Statuses, st)
		}
	}
	if !reflect.DeepEqual(v.App.Automation, last.App.Automation) {
		part.Automation = &v.App.Automation
	}
	if !slices.Equal(v.Faults, last.Faults) {
		all := append([]api.Fault{}, v.Faults...) // none is an empty list, not null
		part.Faults = &all
	}
	return part, nil
}

// sameList reports whether two snapshots share a list, as those of the manager do until it changes.
func sameList[T any](a, b []T) bool { return len(a) == len(b) && (len(a) == 0 || &a[0] == &b[0]) }

func encodeApp(a managerd.App) ([]byte, error) {
	if a.Graph == nil {
		return manager.EncodeEvent(manager.Do{Op: manager.Create{}})
	}
	return manager.EncodeEvent(manager.Do{App: a.Name, Op: manager.Create{Recipes: a.Recipes, Template: &model.Application{
		Descriptor: model.Descriptor{Name: a.Name, Description: a.Description, ExportsPrefix: a.ExportsPrefix, Exports: a.Exports},
		Graph:      a.Graph, Instances: a.Instances,
	}}})
}

// with returns the view with a part applied.
func (v View) with(part viewPart) (View, error) {
	v.App.Version = part.Version
	if part.Application != nil {
		app, err := decodeApp(part.Application)
		if err != nil {
			return v, err
		}
		app.Version, app.Statuses, app.Damaged, app.Automation = part.Version, v.App.Statuses, part.Damaged, v.App.Automation
		if part.Template != nil {
			app.Template = *part.Template
		}
		v.App = app
	}
	if part.Automation != nil {
		v.App.Automation = *part.Automation
	}
	switch {
	case part.All:
		v.App.Statuses = part.Statuses
	case len(part.Statuses) > 0:
		changed := map[string]manager.Status{}
		for _, st := range part.Statuses {
			changed[st.Path] = st
		}
		v.App.Statuses = slices.Clone(v.App.Statuses)
		for i, st := range v.App.Statuses {
			if now, is := changed[st.Path]; is {
				v.App.Statuses[i] = now
			}
		}
	}
	if part.Faults != nil {
		v.Faults = *part.Faults
	}
	return v, nil
}

func decodeApp(text []byte) (managerd.App, error) {
	event, err := manager.DecodeEvent(text)
	if err != nil {
		return managerd.App{}, err
	}
	do, _ := event.(manager.Do)
	create, is := do.Op.(manager.Create)
	if !is {
		return managerd.App{}, fmt.Errorf("read the application: it is %T", fsm.Event(event))
	}
	if create.Template == nil {
		return managerd.App{}, nil
	}
	d := create.Template.Descriptor
	return managerd.App{
		Summary: manager.Summary{Name: d.Name, Description: d.Description, ExportsPrefix: d.ExportsPrefix, Exports: d.Exports},
		Graph:   create.Template.Graph, Instances: create.Template.Instances, Recipes: create.Recipes,
	}, nil
}

// Watch passes the view of a deployment to take, then each new one, until ctx or the manager ends.
func Watch(ctx context.Context, f Record, take func(View) error) error {
	var v View
	return f.subscribe(ctx, getView, nil, func(text json.RawMessage) error {
		var part viewPart
		err := json.Unmarshal(text, &part)
		if err == nil {
			v, err = v.with(part)
		}
		if err != nil {
			return fmt.Errorf("read the state of the deployment: %w", err)
		}
		return take(v)
	})
}

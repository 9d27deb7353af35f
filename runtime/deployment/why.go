package deployment

import (
	"context"
	"encoding/json"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/explain"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd"
)

func (f Record) explained(app managerd.App, path string) api.Explanation {
	now, _ := app.Status(path)
	e := api.Explanation{Instance: f.instances(nil, []manager.Status{now})[0], Reasons: []string{}, Advice: []string{}}
	if app.Graph == nil || now.Path == "" {
		return e
	}
	if now.Unknown {
		e.Reasons = []string{path + " was " + now.State.Word() + " when its agent was last heard"}
		return e
	}
	answer := explain.Why(app.Graph, app.Statuses, path)
	e.Reasons = explain.Answer{Reasons: answer.Reasons}.Lines()
	for _, a := range answer.Advice {
		e.Advice = append(e.Advice, a.String())
	}
	return e
}

// Why explains an instance: from its manager, otherwise from the stored state.
func Why(ctx context.Context, f Record, path string) (api.Explanation, error) {
	var e api.Explanation
	err := f.askOrRead(ctx, getWhy, pathQuery{path}, func(part json.RawMessage) error { return json.Unmarshal(part, &e) }, func() error {
		app, err := f.storedApp(f.Name)
		if app.Name != "" {
			e = f.explained(app, path)
		}
		if e.Unknown {
			e.Advice = append(e.Advice, "its manager is not running: "+f.startCommand()+" starts it")
		}
		return err
	})
	return e, err
}

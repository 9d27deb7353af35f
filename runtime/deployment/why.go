package deployment

import (
	"cmp"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/release"
	"github.com/roboconf/workbench/runtime/explain"
	"github.com/roboconf/workbench/runtime/managerd"
)

// Explain says why an instance is in its state.
func (s *Running) Explain(path string) (api.Explanation, error) {
	app := s.Present()
	e, err := s.Current().explain(app, s.ReleaseStore(), path)
	if e.State.Waits() {
		e.Advice = append(e.Advice, s.bindAdvice(app.Graph, e.Component)...)
	}

	return e, err
}

// ExplainStored is like Running.Explain, but reads the stored state instead of needing a manager. The caller holds the
// lock.
func (f Record) ExplainStored(path string) (api.Explanation, error) {
	app, err := f.StoredApp(f.Name)
	if err != nil {
		return api.Explanation{}, err
	}

	e, err := f.explain(app, f.ReleaseStore(), path)
	if e.Unknown {
		e.Advice = append(e.Advice, i18n.Textf("its manager is not running: %s starts it", f.startCommand()))
	}

	return e, err
}

// explain returns why the instance at path is in its current state, with advice and the release that it runs. If the
// current state is unknown, the only reason is the state that its agent reported last. It fails if the instance does
// not exist.
func (f Record) explain(app managerd.App, releases *release.Store, path string) (api.Explanation, error) {
	now, exists := app.Status(path)
	if !exists {
		return api.Explanation{}, f.NoInstance(path)
	}

	present := explain.At(time.Now(), app.Graph, app.Statuses)
	e := api.Explanation{Instance: f.describeInstance(present, now), Reasons: []i18n.Text{}, Advice: []i18n.Text{}}
	kept, _ := releases.List(app) // Plans report a damaged index.
	e.Release = kept.RunBy(now).Name()

	if now.Unknown {
		e.Reasons = []i18n.Text{i18n.Textf("%s was %s when its agent was last heard", path, now.State)}
		return e, nil
	}

	answer := present.Why(path)
	e.Reasons, _ = reasonsOf(answer)
	for _, a := range answer.Advice {
		e.Advice = append(e.Advice, a.Words())
	}

	return e, nil
}

// reasonsOf returns the lines of an answer without its advice.
func reasonsOf(a explain.Answer) (texts []i18n.Text, outline []api.ReasonPlace) {
	for _, line := range (explain.Answer{Reasons: a.Reasons}).Outline() {
		texts = append(texts, line.Words)
		outline = append(outline, api.ReasonPlace{Depth: line.Depth, Path: line.Explains})
	}
	return texts, outline
}

// NoInstance returns the error for a path without an instance.
func (f Record) NoInstance(path string) error {
	return api.ErrNoInstance.With("path", path).Errorf(
		"find %s in %s: no such instance; roboconf status lists them", path, cmp.Or(f.Environment, f.Name))
}

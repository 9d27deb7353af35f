package promote

import (
	"errors"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/theme"
)

// What is deployed can be opened while one of its hosts does not answer; nothing new is deployed there.
func TestHostDoesNotAnswer(t *testing.T) {
	silent := api.Requirement{Name: "hosts", Problem: "10.0.0.1 does not answer"}
	for there, want := range map[string]string{"6 of 6 instances started": "", "": "some requirements are missing"} {
		p := New()
		dest := live.Destination{Environment: "staging", Needs: []api.Requirement{silent}, Deployed: i18n.Raw(there)}
		p.Update(DestinationsListed{Preflight: live.Preflight{Destinations: []live.Destination{dest}}})
		if off := p.Actions()[0].Off; off.String() != want {
			t.Errorf("deployed: %q, Enter is off: %q, want %q", there, off, want)
		}
	}
}

// R shows that it looks, although the earlier destinations stay visible.
func TestLooksAgain(t *testing.T) {
	p := New()
	p.Update(DestinationsListed{Preflight: live.Preflight{Destinations: []live.Destination{{Title: "staging"}}}})

	g := cell.New(80, 10)
	for want, msg := range map[string]any{
		"Looking for environments...": RefreshDestinations{},
		"Environments":                DestinationsListed{Preflight: p.preflight.Preflight},
	} {
		p.Update(msg)
		p.Draw(g, pane.Frame{Theme: theme.Plain()})
		if text := g.Plain(); !strings.Contains(text, " "+want) || !strings.Contains(text, "staging") {
			t.Errorf("%T: want %q\n%s", msg, want, text)
		}
		g = cell.New(80, 10)
	}
}

// External changes are told in French, too.
func TestDriftInFrench(t *testing.T) {
	p := New()
	p.Update(Opened{Destination: live.Destination{Title: "staging"}})
	p.Update(Drifted{
		List: []live.Drift{
			{Path: "/vm", What: "machine", Want: "running", Has: "gone"},
			{Path: "/db", What: "size", Want: "t3.large", Has: "t3.nano"},
		},
	})

	g := cell.New(120, 20)
	p.Draw(g, pane.Frame{Theme: theme.Plain().WithLanguage(diag.French)})
	for _, want := range []string{
		"Modifié hors de Roboconf", "/vm : machine disparue ; attendu : en marche",
		"/db : taille t3.nano ; attendu : t3.large", "Appuyez sur d",
	} {
		if text := g.Plain(); !strings.Contains(text, want) {
			t.Errorf("want %q:\n%s", want, text)
		}
	}
}

// With a broken graph, the reason is given once, and in one language.
func TestBrokenFilesInFrench(t *testing.T) {
	err := errors.New("load /app: 6 severe problems, the first: this is neither an import nor the start of a component")
	p := New()
	p.invalid = true
	p.Update(Opened{Destination: live.Destination{Title: "prod", Off: i18n.Raw(err.Error())}, Planned: true})
	p.Update(DestinationsListed{Err: err})

	g := cell.New(100, 20)
	p.Draw(g, pane.Frame{Theme: theme.Plain().WithLanguage(diag.French)})
	if text := g.Plain(); strings.Count(text, "problèmes graves") != 1 || strings.Contains(text, "severe") {
		t.Errorf("the pane shows\n%s", text)
	}
}

func TestUnsavedTextIsNotUpToDate(t *testing.T) {
	p := New()
	p.Update(Opened{Destination: live.Destination{Title: "staging"}, Planned: true})
	p.unsaved = true

	if text := drawn(p); !strings.Contains(text, "Nothing to do for the saved files.") || p.Actions()[0].Off != "" {
		t.Errorf("Enter is off: %q\n%s", p.Actions()[0].Off, text)
	}
}

func TestProgressEnds(t *testing.T) {
	starting := pane.Running{View: &live.View{Statuses: []manager.Status{{Path: "/vm"}}}}
	sending := Busy{Reason: "it goes on", Progress: func() i18n.Text { return "sending Web" }}
	failed := pane.Running{View: &live.View{Statuses: []manager.Status{{Path: "/vm", Failure: &lifecycle.Failure{}}}}}
	for _, tt := range []struct {
		want string
		msgs []any
	}{
		{"In progress", []any{failed}}, // it is tried again
		{"In progress", []any{Busy{}, Applied{}}},
		{"sending Web", nil},
		{"sending Web", []any{Doing(nil)}},
		{"Cancelled", []any{Busy{}}},
		{"Failed: not all steps", []any{Busy{}, Applied{Err: errors.New("exit code 127")}}},
		{"Failed: not everything is started", []any{Busy{}, Applied{}, failed}},
	} {
		p := New()
		for _, msg := range append([]any{Opened{}, starting, Doing{{Text: "start /vm"}}, sending}, tt.msgs...) {
			p.Update(msg)
		}

		if text := drawn(p); !strings.Contains(text, tt.want) {
			t.Errorf("want %q\n%s", tt.want, text)
		}
	}
}

// A refusal is shown up to its remedy, and Enter is not offered for it.
func TestRefusedPlan(t *testing.T) {
	p := New()
	reason := i18n.Textf("the name of an application cannot change, it is %s; %s",
		"lamp", i18n.Text("create the application again from its files"))
	refusal := planline.Warningf(" cannot %s", i18n.Textf("change the name to %s", "shop")).With(reason)
	p.Update(Opened{
		Planned:     true,
		Destination: live.Destination{Title: "lab", Remarks: 1, Steps: []planline.Line{refusal}},
	})

	g := cell.New(80, 10)
	p.Draw(g, pane.Frame{Theme: theme.Plain().WithLanguage(diag.French)})

	text := strings.Join(strings.Fields(g.Plain()), " ")
	if !strings.Contains(text, "à partir de ses fichiers") ||
		strings.Contains(text, "Entrée") || p.Actions()[0].Off == "" {
		t.Errorf("Enter is off: %q\n%s", p.Actions()[0].Off, g.Plain())
	}
}

func drawn(p *Pane) string {
	g := cell.New(80, 10)
	p.Draw(g, pane.Frame{Theme: theme.Plain()})
	return g.Plain()
}

func TestVolumesCanBeRemovedRightAfterDestroy(t *testing.T) {
	p := New().WithSetup(true)
	p.Update(DestinationsListed{
		Preflight: live.Preflight{Destinations: []live.Destination{{Lab: "lab", Deployed: "started"}}},
	})
	p.Update(Destroyed{Lab: "lab"})
	if got, _ := pane.Press(p.Actions(), "v"); len(got) != 1 || got[0] != Clean("") {
		t.Error(got)
	}
}

func TestNewDestinationIsOpenedDuringTheCheck(t *testing.T) {
	p := New()
	p.Update(Added("staging"))
	p.Update(RefreshDestinations{})
	if p.deployDisabledReason() != "" {
		t.Error(p.deployDisabledReason())
	}
}

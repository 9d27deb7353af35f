package server

import (
	"context"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
)

// wantValue fails unless a text has arrived as the value that was made, and that can be translated.
func wantValue(t *testing.T, got, want i18n.Text) {
	t.Helper()
	if got.Pack() != want.Pack() || got.Pack() == i18n.Raw(got.String()).Pack() {
		t.Errorf("got %q, want the value %q", got.Pack(), want.Pack())
	}
}

func TestTextsPassManagerAndGateway(t *testing.T) {
	t.Parallel()
	d := running(t)
	addMachine(t, d.Source, "more")
	got := d.gatewayPlan(api.PlanQuery{})
	made := d.Proposed().Summary()
	if len(got.Lines) != len(made.Lines) || !slices.ContainsFunc(got.Lines, planline.Line.IsStep) {
		t.Fatalf("the client has %v, the manager %v", got.Lines, made.Lines)
	}
	for n, line := range got.Lines {
		wantValue(t, line.Text, made.Lines[n].Text)
	}

	const other = "0123456789abcdef"
	wantValue(t, i18n.FromError(d.applyDigest(other)), toAPIError(toAPIError(made.Is(other))).Message)
}

func TestScriptsGetTextsOnlyOnRequest(t *testing.T) {
	t.Parallel()

	d := running(t)
	addMachine(t, d.Source, "more")

	s := newScript(t, d.gateway().newRouter())
	for _, request := range []string{"GET /v1/plan", "GET /v1/why?path=/none"} {
		if a := s.send(request); strings.Contains(a.lines[0], `"texts":`) {
			t.Errorf("%s", a)
		}

		if a := s.send(request, api.HeaderTexts+": true"); !strings.Contains(a.lines[0], `"texts":`) {
			t.Errorf("%s", a)
		}
	}
}

// Scripts and earlier versions exchange progress as strings.
func TestReportWithAndWithoutTexts(t *testing.T) {
	t.Parallel()

	r := router{}
	sent := api.Report{Text: i18n.Textf("not undeployed cleanly: %s", "/vm/db"), Unclean: i18n.Raw("/vm/db")}
	addReply(r, api.PostDown, func(context.Context, api.None) (api.Report, error) { return sent, nil })
	for texts, want := range map[bool]api.Report{
		true:  sent,
		false: {Text: i18n.Raw(sent.Text.String()), Unclean: sent.Unclean},
	} {
		w := httptest.NewRecorder()
		req := httptest.NewRequest(http.MethodPost, api.PostDown.Path, nil)
		req.Header = api.Caller{Texts: texts}.Header()
		r.ServeHTTP(w, req)

		var got api.Report
		if err := i18n.Unmarshal(w.Body.Bytes(), &got); err != nil ||
			got != want || (w.Body.Bytes()[0] == '{') != texts {
			t.Errorf("%s is read as %+v, %v", w.Body, got, err)
		}
	}
}

package destinations

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/tui/live"
)

// Only an answer of the manager's host shows that an application is not deployed there.
func TestSilentManagerIsNotAnEmptyEnvironment(t *testing.T) {
	for _, tt := range []struct {
		status         api.Status
		err            error
		there, unknown string
	}{
		{api.Status{Running: true}, nil, "0 of 0 instances started", ""},
		{api.Status{}, nil, "the states are not known", ""},
		{api.Status{}, api.ErrNoDeployment, "", ""},
		{api.Status{}, context.DeadlineExceeded, "", "did not answer in time"},
		{api.Status{}, errors.New("exit status 255"), "", "exit status 255"},
	} {
		a := Application{Status: func(context.Context, string) (api.Status, error) { return tt.status, tt.err }}
		there, unknown := describeDeployment(a.fetchStatus(t.Context(), ""))
		like := func(got, want string) bool { return strings.Contains(got, want) && (got == "") == (want == "") }
		if !like(there.String(), tt.there) || !like(unknown.String(), tt.unknown) {
			t.Errorf("%+v: there %q, unknown %q", tt, there, unknown)
		}
	}
}

// Only the lab that is deployed says so. It is listed even if it is of a kind that Promote does not offer.
func TestOnlyTheDeployedLabIsThere(t *testing.T) {
	for _, deployed := range []Lab{{Name: "containers"}, {Name: "processes"}, {Name: "recipes"}} {
		offered := []live.Destination{
			{Lab: "containers", Steps: []planline.Line{{Text: "+ a"}}},
			{Lab: "processes", Steps: []planline.Line{{Text: "+ a"}}},
		}

		places := withDeployedLab(offered, deployed, "5 of 5", "")
		if !slices.ContainsFunc(places, func(d live.Destination) bool { return d.Lab == deployed.Name }) {
			t.Errorf("%s is missing in %+v", deployed.Name, places)
		}

		for _, d := range places {
			if runs := d.Lab == deployed.Name; (d.Deployed != "") != runs || d.Ready() != runs || d.Steps != nil {
				t.Errorf("%s is deployed: %+v", deployed.Name, d)
			}
		}
	}
}

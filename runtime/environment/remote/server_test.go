package remote

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/target"
)

func TestReviewOfAServer(t *testing.T) {
	type output = map[string]string
	for want, change := range map[string]output{
		"~ install Docker":                          nil,
		"~ start Docker":                            {"engine": "closed"},
		"! with less than 1 GiB":                    {"memory": "480000"},
		"refused: me cannot use Docker":             {"sudo": ""},
		"refused: sudo refuses me":                  {"sudo": "", "password": "tried"},
		"refused: Docker is only set up":            {"apt": ""},
		"refused: Docker and the images need":       {"disk": "900000"},
		"refused: another program has the port 443": {"ports": "0016 01BB"},
		"the server one has Linux":                  {"ports": "0050", "engine": "answers", "sudo": ""},
	} {
		facts := output{
			"account": "me",
			"disk":    "9000000",
			"engine":  "absent",
			"sudo":    "yes",
			"apt":     "yes",
			"systemd": "yes",
		}

		maps.Copy(facts, change)
		var p api.Plan
		parseSurvey(facts).review("one", true).addTo(&p)
		if !strings.Contains(strings.Join(p.English, "\n"), want) ||
			(p.Blocked() != nil) != strings.HasPrefix(want, "refused") {
			t.Errorf("%v: %q lacks %q", change, p.English, want)
		}
	}
}

// absentMachine notes what changes it, and is never created.
type absentMachine struct{ changes []string }

func (*absentMachine) Find(context.Context) (RunningMachine, error) { return RunningMachine{}, nil }

func (*absentMachine) Review(context.Context) (MachineReview, error) {
	return MachineReview{Lines: []planline.Line{planline.Additionf("a server")}}, nil
}

func (m *absentMachine) Create(context.Context, func(i18n.Text)) (RunningMachine, error) {
	m.changes = append(m.changes, "create")
	return RunningMachine{}, errors.ErrUnsupported
}

func (m *absentMachine) Remove(context.Context, bool, func(i18n.Text)) error {
	m.changes = append(m.changes, "remove")
	return nil
}

func (*absentMachine) Left(context.Context) (string, []target.Leftover, error) { return "", nil, nil }

func TestMachineChangesOnlyWithConsent(t *testing.T) {
	ctx := t.Context()
	m := new(absentMachine)
	silent := func(i18n.Text) {}
	r := &Application{Options: Options{Machine: m}, env: environment.Environment{
		Name: "prod", Protected: true, Target: map[string]string{target.ServerPrefix + targetkeys.OneServer: "true"},
	}}
	r.standIn = &client.Client{Transport: func(context.Context, client.Request, client.Take) error {
		return api.ErrRefused.With(api.ArgUnbuilt, "Web")
	}}

	c := r.Client()
	p, err := client.Get(ctx, c, api.GetPlan, api.PlanQuery{})
	if err != nil || p.Doable != 2 || p.English[0] != "+ a server" {
		t.Fatal(p, err)
	}

	expect := func(err, want error, changes ...string) {
		t.Helper()
		if !errors.Is(err, want) || !slices.Equal(m.changes, changes) {
			t.Fatalf("%v after %q, want %v after %q", err, m.changes, want, changes)
		}
	}

	_, err = c.Status(ctx)
	expect(err, api.ErrNoDeployment)
	_, err = c.Manage(ctx, api.ManagerRequest{Keep: true}, silent)
	expect(err, api.ErrRestart)
	_, err = c.Remove(ctx, api.RemovalRequest{Volumes: true}, silent)
	expect(err, api.ErrConfirm)
	_, err = c.Manage(ctx, api.ManagerRequest{Approval: api.Approval{Shown: "other"}}, silent)
	expect(err, api.ErrOtherPlan)
	_, err = c.Manage(ctx, api.ManagerRequest{Approval: api.Approval{Shown: p.Digest}}, silent)
	expect(err, errors.ErrUnsupported, "create")
	_, err = c.Remove(api.WithConfirmation(ctx, "prod"), api.RemovalRequest{}, silent)
	expect(err, api.ErrNoDeployment, "create", "remove")
}

package reach_test

import (
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach/reachtest"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
)

// hostsWithKey is a target that cannot be asked without the value of a reference.
func hostsWithKey(reference string) string {
	return "handler = embedded\nembedded.ip = 127.0.0.1:1\nscp.keyfile = " + reference + "\n"
}

// The workbench lists environments of any folder, so it must not run commands or send secrets that their targets name.
func TestSecretsOfListedEnvironment(t *testing.T) {
	c := reachtest.ConnectStaging(t, "", hostsWithKey("${exec:false}"))
	p, err := client.Get(t.Context(), c, api.GetPreflight, api.PreflightQuery{})
	if err != nil || len(p.Needs) != 1 || !strings.Contains(p.Needs[0].Fix.String(), "deploy -e staging") {
		t.Errorf("%+v, %v", p, err)
	}

	p, err = client.Get(t.Context(), c, api.GetPreflight, api.PreflightQuery{Named: true})
	if err != nil || len(p.Needs) != 1 || !strings.Contains(p.Needs[0].Problem.String(), "scp.keyfile") {
		t.Errorf("%+v, %v", p, err)
	}
}

func TestTargetsOfAnotherHostNeedPermission(t *testing.T) {
	t.Setenv(api.ByVariable, "ada@laptop")
	c := reachtest.ConnectStaging(t, "", hostsWithKey("${exec:false}"))
	isRefused := func() bool {
		_, err := client.Get(t.Context(), c, api.GetPreflight, api.PreflightQuery{Named: true})
		return errors.Is(err, api.ErrUntrusted) && api.Arg(err, "environment") == "staging"
	}

	if !isRefused() {
		t.Error("it needs no permission")
	}

	if p, err := client.Get(t.Context(), c, api.PostTrust, api.None{}); err != nil || len(p.Uses) != 1 || isRefused() {
		t.Errorf("the permission %+v does not count: %v", p, err)
	}

	if err := client.Post(t.Context(), c, api.PostTrustRemoval, api.None{}); err != nil || !isRefused() {
		t.Errorf("the permission stays: %v", err)
	}
}

func TestPlanNamesMissingSecrets(t *testing.T) {
	c := reachtest.ConnectStaging(t, "", hostsWithKey("${secret:key}"))
	if p, err := client.Get(t.Context(), c, api.GetPlan, api.PlanQuery{}); !slices.Equal(p.Missing, []string{"key"}) {
		t.Errorf("missing are %q: %v", p.Missing, err)
	}

	const value = "not \xff UTF-8"
	shared := reach.Secrets{Client: c}.Shared()
	if err := shared.Ask(t.Context(), cli.Streams{In: strings.NewReader(value)}, "key"); err != nil {
		t.Fatal(err)
	}

	if stored, err := reach.OwnSecret("key"); stored != value {
		t.Errorf("stored is %q: %v", stored, err)
	}

	if p, err := client.Get(t.Context(), c, api.GetPlan, api.PlanQuery{}); err != nil || len(p.Missing) > 0 {
		t.Errorf("missing are %q: %v", p.Missing, err)
	}
}

func TestVolumesOfProtectedEnvironmentNeedItsName(t *testing.T) {
	engine := filepath.Join(t.TempDir(), "engine.sock")
	c := reachtest.ConnectStaging(t, "protected = true\n", "handler = docker\ndocker.endpoint = unix://"+engine+"\n")
	for answer, want := range map[string]error{
		"":        api.ErrConfirm,
		"other":   api.ErrWrongName,
		"staging": api.ErrRefused,
	} {
		c.Caller.Confirmed = answer
		q := api.VolumeRemovalRequest{Names: []string{"data"}}
		_, err := client.List(t.Context(), c, api.PostVolumeRemoval, q)
		if !errors.Is(err, want) {
			t.Errorf("%q: %v", answer, err)
		}
	}
}

package server

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest/fixture"
)

// samplesOf reads metrics as Prometheus does. The keys are names, each followed by the values of its labels.
func samplesOf(t *testing.T, lines ...string) map[string]float64 {
	t.Helper()

	parser := expfmt.NewTextParser(model.LegacyValidation)
	families, err := parser.TextToMetricFamilies(strings.NewReader(strings.Join(lines, "\n") + "\n"))
	if err != nil {
		t.Fatal(err)
	}

	samples := map[string]float64{}
	for name, family := range families {
		for _, m := range family.Metric {
			key := strings.TrimPrefix(name, "roboconf_")
			for _, l := range m.Label {
				key += " " + l.GetValue()
			}
			samples[key] = m.GetGauge().GetValue() + m.GetCounter().GetValue()
		}
	}

	return samples
}

func TestMetricsFollowTheDeployment(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		d := newTeam(t)
		reader := d.token(api.Reader)
		want := func(value float64, keys ...string) {
			t.Helper()
			samples := samplesOf(t, d.ok("GET /v1/metrics", reader).lines...)
			for _, key := range keys {
				if got, there := samples[key]; got != value || !there {
					t.Errorf("%s is not %v in %v", key, value, samples)
				}
			}
		}

		want(73, "monthly_cost shop EUR")
		want(2, "instances shop deployed_started")
		want(1, "agents shop connected", "broker_up")
		want(0, "agents shop unreachable", "alarms shop", "instances shop problem", "failed_instances shop")
		d.owner.ok(operating("stop /vm/server"))
		time.Sleep(time.Second)
		d.owner.ok(applyAndWait)
		want(2, "rollouts_total shop")
		want(1, "rollout_state shop done")
		d.owner.Expect("/vm")
		d.owner.Must(d.owner.Inject("pause /vm"))
		time.Sleep(time.Minute)
		synctest.Wait()
		want(1, "agents shop unreachable", "instances shop problem", "failed_instances shop")

		manual, err := os.ReadFile("../docs/reference/operating.md")
		d.owner.Must(err)
		for key := range samplesOf(t, d.ok("GET /v1/metrics", reader).lines...) {
			if name := strings.Fields(key)[0]; !strings.Contains(string(manual), "`roboconf_"+name+"`") {
				t.Errorf("the manual lacks %s", name)
			}
		}
	})
}

func TestTokenOfOneApplicationGetsNothingOfOthers(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		d := newTeam(t)
		blog := filepath.Join(t.TempDir(), "blog")
		d.owner.Must(os.CopyFS(blog, os.DirFS(d.owner.Options.Source)))
		deploymenttest.Edit(t, filepath.Join(blog, fixture.Descriptor), "shop", "blog")
		d.owner.Must(d.owner.Join(blog))
		d.owner.ok(`POST /v1/applications/blog/apply {"started": true}`)

		grant := api.Grant{Name: "blog", Role: api.Reader, Application: "blog", Expires: time.Now().Add(time.Hour)}
		c, err := d.site.Tokens.AddToken(grant)
		d.owner.Must(err)

		own := samplesOf(t, d.ok("GET /v1/metrics", bearing(c.Secret)).lines...)
		for key := range samplesOf(t, d.owner.ok("GET /v1/metrics").lines...) {
			if _, seen := own[key]; seen != strings.Contains(key, " blog") || len(own) == 0 {
				t.Errorf("%s is seen: %t", key, seen)
			}
		}

		grant.Role = api.Admin
		err = managedApp{Running: d.owner.Running}.handleBackup(api.WithGrant(t.Context(), grant), api.None{}, nil)
		if !errors.Is(err, api.ErrForbidden) {
			t.Errorf("its backup: %v", err)
		}
	})
}

func TestLabelsStayText(t *testing.T) {
	const name = "a\"} 2\nb\\"
	var e metricsWriter
	e.addSample("alarms", "Help.", 1, "application", name)
	if got := samplesOf(t, string(slices.Concat(e.texts...))); len(got) != 1 || got["alarms "+name] != 1 {
		t.Errorf("got %v", got)
	}
}

func unhealthy(part string) failure {
	return failure{"GET /v1/health", 503, "unhealthy", map[string]string{"part": part}}
}

func TestHealthNamesThePartThatFails(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		d := newTeam(t)
		d.ok("GET /v1/health")
		d.owner.Must(d.owner.Inject("broker stop"))
		time.Sleep(time.Second)
		unhealthy("broker").check(d.script)
		d.owner.Must(d.owner.Inject("broker start"))
		time.Sleep(time.Minute)
		d.ok("GET /v1/health")
		d.owner.Must(os.Remove(filepath.Join(d.owner.Dir, "manager", "state.db")))
		unhealthy("store").check(d.script)
		d.owner.Must(d.owner.Manager().Close(t.Context()))
		unhealthy("event loop").check(d.script)
	})
}

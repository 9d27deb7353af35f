package cloud

import (
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/azure"
	"github.com/roboconf/workbench/runtime/target/ec2"
)

// A database in another cloud is out of reach unless it has a public address, or the user connects both networks.
func TestReachabilityOfTwoClouds(t *testing.T) {
	t.Parallel()

	app := sample(t, "lamp")
	for _, tt := range []struct {
		name    string
		more    map[string]string
		barrier string
	}{
		{"private", nil, "/app1 imports from /back, whose address is private to Azure westeurope"},
		{"only the database is public", map[string]string{"/back address": "public"}, "/front imports from /app1"},
		{"connected", map[string]string{"/back network": "vpn", "network": "vpn"}, ""},
		{"public", map[string]string{"/back address": "public", "address": "public"}, ""},
		{
			"the manager is at home",
			map[string]string{"/back network": "vpn", target.ManagerAddress: "192.168.1.5:1"},
			"cannot reach its manager at 192.168.1.5:1",
		},
	} {
		f := platform.Deployment{Target: map[string]string{
			target.ManagerAddress:  "manager.example.org:28568",
			"handler":              ec2.Name,
			"ec2.endpoint":         "ec2.eu-west-1.amazonaws.com",
			"/back handler":        azure.Name,
			"/back azure.location": "westeurope",
			"/front handler":       ec2.Name,
			"/front ec2.endpoint":  "ec2.us-east-1.amazonaws.com",
			"/front address":       "public",
		}}

		for key, value := range tt.more {
			f.Target[key] = value
			if key == "network" {
				f.Target["/front network"] = value
			}
		}

		where := newProvider(f, Handlers{
			ec2.Name:   func() target.Handler { return ec2.New(nil) },
			azure.Name: func() target.Handler { return azure.New(nil) },
		})

		a := where.reachability(app)
		where.Close()
		if got := strings.Join(i18n.Strings(a.Blockers), "\n"); !strings.Contains(got, tt.barrier) ||
			(got == "") != (tt.barrier == "") {
			t.Errorf("%s: %s", tt.name, got)
		}

		if tt.barrier == "" && len(a.Ways) == 0 {
			t.Errorf("%s: the plan says nothing", tt.name)
		}
	}
}

func TestCheckReportsQuotas(t *testing.T) {
	t.Parallel()

	c := withQuotas(
		target.Usage{Name: "cores", Limit: 4, Used: 2, Each: 2},
		target.Usage{Name: "addresses", Limit: -1, Used: 9, Each: 1},
		target.Usage{Name: "memory in MB", Limit: 1000, Used: 900, Each: 256},
	)

	_, needs := c.Check(t.Context(), platform.Check{Properties: c.Targets()[0], Named: true})
	const full = "memory in MB: 900 of 1000 are used, a machine needs 256"
	if len(needs) != 3 || !needs[0].Fine() || !needs[1].Fine() || needs[2].Problem.String() != full {
		t.Errorf("%+v", needs)
	}
}

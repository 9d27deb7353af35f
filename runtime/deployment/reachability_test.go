package deployment

import (
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/azure"
	"github.com/roboconf/workbench/runtime/target/ec2"
)

// A database in another cloud is out of reach unless it has a public address, or the user connects both networks.
func TestReachabilityOfTwoClouds(t *testing.T) {
	t.Parallel()
	read, err := template.Read(ground(t, "lamp").Source)
	if err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct {
		name    string
		more    map[string]string
		barrier string
	}{
		{"private", nil, "/app1 imports from /back, whose address is private to Azure westeurope"},
		{"only the database is public", map[string]string{"/back address": "public"}, "/front imports from /app1"},
		{"connected", map[string]string{"/back network": "vpn", "network": "vpn"}, ""},
		{"public", map[string]string{"/back address": "public", "address": "public"}, ""},
		{"the manager is at home", map[string]string{"/back network": "vpn", target.ManagerAddress: "192.168.1.5:1"}, "cannot reach its manager at 192.168.1.5:1"},
	} {
		f := Record{Stored: Stored{Machines: Cloud, Target: map[string]string{
			target.ManagerAddress: "manager.example.org:28568", "handler": ec2.Name, "ec2.endpoint": "ec2.eu-west-1.amazonaws.com",
			"/back handler": azure.Name, "/back azure.location": "westeurope",
			"/front handler": ec2.Name, "/front ec2.endpoint": "ec2.us-east-1.amazonaws.com", "/front address": "public",
		}}}
		for key, value := range tt.more {
			f.Target[key] = value
			if key == "network" {
				f.Target["/front network"] = value
			}
		}
		where := &cloud{target: f.Target, machines: target.Mux{ec2.Name: ec2.New(nil), azure.Name: azure.New(nil)}}
		a := f.reachability(where, read.App)
		where.close()
		if got := strings.Join(a.Blockers, "\n"); !strings.Contains(got, tt.barrier) || (got == "") != (tt.barrier == "") {
			t.Errorf("%s: %s", tt.name, got)
		}
		if tt.barrier == "" && len(a.Ways) == 0 {
			t.Errorf("%s: the plan says nothing", tt.name)
		}
	}
}

func TestPublicAddress(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct{ address, id, want string }{
		{"203.0.113.7", "i-1", "203.0.113.7"}, {"10.0.0.7", "i-1", ""}, {"10.0.0.7", "203.0.113.8:2222", "203.0.113.8"}, {"", "db.example.org", ""},
	} {
		if got := publicOf(target.Machine{Address: tt.address, ID: tt.id}); got != tt.want {
			t.Errorf("%+v: %q", tt, got)
		}
	}
}

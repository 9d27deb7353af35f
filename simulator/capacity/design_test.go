package capacity

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/simulator/weak"
)

const shopGraph = `
VM { installer: target; children: Balancer, Web, Api, Worker, Postgres, Migrate; }
facet http-backend { exports: ip, port = 8000; }
Balancer { installer: script; exports: port = 80; imports: http-backend.* (optional); }
Web { installer: script; facets: http-backend; imports: Api.*, Postgres.*; }
Api { installer: script; exports: ip, port = 9000%s; imports: Postgres.*; }
Worker { installer: script; imports: Postgres.*; }
Migrate { installer: script; imports: Postgres.*; }
Postgres { installer: script; exports: ip, port = 5432; }
`

const shopInstances = `
instance of VM { name: balancer; data.machine.ports: 8080:80; instance of Balancer { name: balancer; } }
instance of VM { name: web; count: 2; data.docker.option.run.nano-cpus: 200000000; instance of Web { name: web; } }
instance of VM { name: api; count: 2; instance of Api { name: api; } }
instance of VM { name: worker; instance of Worker { name: worker; } instance of Migrate { name: migrate; } }
instance of VM { name: postgres; instance of Postgres { name: postgres; } }
`

// breakLines puts each declaration on a line of its own, as the language requires.
var breakLines = strings.NewReplacer("{ ", "{\n", "; ", ";\n", "} ", "}\n")

// shopDesign returns the design of an application with a balancer, two tiers, a worker, a job and a database.
func shopDesign(t *testing.T, environment string, changes map[string]string) *Design {
	t.Helper()

	texts := map[string]string{
		"descriptor/application.properties": "name = shop\nversion = 1\ndsl-id = roboconf-1.0\n" +
			"graph-entry-point = main.graph\ninstance-entry-point = main.instances\n",
		"graph/main.graph":                fmt.Sprintf(shopGraph, ""),
		"graph/Migrate/recipe.properties": "job = true\n",
		"instances/main.instances":        shopInstances,
	}
	maps.Copy(texts, changes)

	files := fstest.MapFS{}
	for name, text := range texts {
		files[name] = &fstest.MapFile{Data: []byte(breakLines.Replace(text))}
	}

	loaded := load.Dir(files, load.Options{}, nil)
	subject, err := weak.Read(files, loaded, weak.Options{Environment: environment})
	if err != nil {
		t.Fatal(err)
	}

	d, err := DesignOf(files, loaded, subject)
	if err != nil {
		t.Fatal(err)
	}

	return d
}

func describeServices(d *Design) (lines []string) {
	for _, s := range d.Services {
		lines = append(lines, fmt.Sprintf("%s x%d %s background=%t parallel=%t calls=%v",
			s.Name, len(s.Replicas), s.Sharing, s.Background, s.Parallel, s.Calls))
	}

	return lines
}

func TestDesignSaysWhichReplicasShareTheWork(t *testing.T) {
	want := []string{
		"balancer x1 unshared background=false parallel=true calls=[web api postgres]",
		"web x2 shared background=false parallel=false calls=[api postgres]",
		"api x2 unshared background=false parallel=false calls=[postgres]",
		"worker x1 shared background=true parallel=false calls=[postgres]",
		"postgres x1 standby background=false parallel=true calls=[]",
	}

	if got := describeServices(shopDesign(t, "", nil)); !slices.Equal(got, want) {
		t.Errorf("got  %q\nwant %q", got, want)
	}
}

func TestOneAddressSharesCallsUnlessThereIsAPrimary(t *testing.T) {
	for exports, want := range map[string]Sharing{
		", load_balancing = http":                                      Shared,
		`, load_balancing = tcp, primary_check = "https://IP/primary"`: Standby,
	} {
		d := shopDesign(t, "", map[string]string{"graph/main.graph": fmt.Sprintf(shopGraph, exports)})
		if got := d.Services[2]; got.Name != "api" || got.Sharing != want {
			t.Errorf("with %s, %s is %s, want %s", exports, got.Name, got.Sharing, want)
		}
	}
}

func TestCallerMustImportTheOneAddress(t *testing.T) {
	graph := strings.Replace(fmt.Sprintf(shopGraph, ", load_balancing = http"), "Api.*", "Api.ip, Api.port", 1)
	if got := shopDesign(t, "", map[string]string{"graph/main.graph": graph}).Services[2]; got.Sharing != Unshared {
		t.Errorf("%s is %s", got.Name, got.Sharing)
	}
}

func TestHandWrittenBalancerSharesCalls(t *testing.T) {
	graph := strings.Replace(fmt.Sprintf(shopGraph, ""), "http-backend.* (optional)", "Web.*", 1)
	graph = strings.Replace(graph, "facets: http-backend;", "exports: ip, port = 8000;", 1)

	for template, want := range map[string]Sharing{"upstream web {\n}\n": Shared, "root /srv\n": Unshared} {
		d := shopDesign(t, "", map[string]string{"graph/main.graph": graph, "graph/Balancer/templates/site.conf.tpl": template})
		if got := d.Services[1]; got.Name != "web" || got.Sharing != want {
			t.Errorf("with %q, %s is %s", template, got.Name, got.Sharing)
		}
	}
}

func TestOnlyServicesWithoutDataCanGetABalancer(t *testing.T) {
	withData := strings.Replace(shopInstances, "name: api;", "name: api; data.machine.volumes: data:/srv;", 1)

	for instances, want := range map[string][]string{shopInstances: {"api"}, withData: nil} {
		var got []string
		for _, s := range shopDesign(t, "", map[string]string{"instances/main.instances": instances}).Services {
			if s.Balanceable {
				got = append(got, s.Name)
			}
		}

		if !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestMembersOfAClusterDoNotShareTheWork(t *testing.T) {
	for _, recipe := range []string{"replication = synchronous", "quorum = majority"} {
		d := shopDesign(t, "", map[string]string{"graph/Web/recipe.properties": "run = web\n" + recipe})
		if got := d.Services[1]; got.Name != "web" || got.Sharing != Standby {
			t.Errorf("with %s, %s is %s", recipe, got.Name, got.Sharing)
		}
	}
}

func TestDesignHasTheCPUOfEachMachine(t *testing.T) {
	const environment, target = ".roboconf/environments/prod.properties", ".roboconf/targets/prod.properties"
	on := func(keys string) map[string]string {
		return map[string]string{environment: "target = prod\n", target: "id = prod\n" + keys}
	}

	limited := func(cores float64) Machine { return Machine{Cores: cores, Limited: true} }
	for name, c := range map[string]struct {
		environment string
		files       map[string]string
		web, api    Machine
		sharedHost  bool
	}{
		"lab": {"", nil, limited(0.2), Machine{}, true},
		"default target": {
			"",
			map[string]string{"graph/VM/target.properties": "id = vm\nhandler = docker\ndocker.option.run.NanoCpus = 500000000"},
			limited(0.2), limited(0.5), true,
		},
		"image": {
			"",
			map[string]string{"graph/Api/recipe.properties": "image = api\noption.cpu-quota = 150000"},
			limited(0.2), limited(1.5), true,
		},
		"engine":    {"prod", on("handler = docker"), limited(0.2), Machine{}, true},
		"cluster":   {"prod", on("handler = kubernetes\nengine.cpus = 2"), limited(2), limited(2), false},
		"cloud":     {"prod", on("handler = iaas-ec2\nec2.instance.type = m6i.xlarge"), Machine{Cores: 4}, Machine{Cores: 4}, false},
		"SSH hosts": {"prod", on("handler = embedded\nembedded.ip = me@host"), Machine{}, Machine{}, false},
		"one SSH host with several ports": {
			"prod",
			on("handler = embedded\nembedded.ip = big:1, big:2, big:3, big:4, big:5, big:6, big:7"),
			Machine{Host: "big"},
			Machine{Host: "big"},
			false,
		},
	} {
		d := shopDesign(t, c.environment, c.files)
		if web, api := d.Machines["/web1"], d.Machines["/api2"]; web != c.web || api != c.api || d.SharedHost != c.sharedHost {
			t.Errorf("%s: web %+v, api %+v, shared host %t", name, web, api, d.SharedHost)
		}
	}
}

func TestCPULimit(t *testing.T) {
	for _, c := range []struct {
		options map[string]string
		want    float64
	}{
		{nil, 0},
		{map[string]string{"cpuquota": "25000", "cpuperiod": "50000"}, 0.5},
		{map[string]string{"cpuquota": "-1"}, 0},
		{map[string]string{"cpusetcpus": "0-2,5"}, 4},
		{map[string]string{"cpusetcpus": "3-1"}, 0},
		{map[string]string{"cpusetcpus": "0,1", "nanocpus": "3000000000"}, 2},
		{map[string]string{"nanocpus": "NaN"}, 0},
	} {
		if got := cpuLimit(c.options); got != c.want {
			t.Errorf("%v: got %v, want %v", c.options, got, c.want)
		}
	}
}

func TestMachineSizeIsOnlyTakenFromNamesThatTell(t *testing.T) {
	for size, want := range map[string]float64{
		"c7g.large": 2, "r5.xlarge": 4, "m6i.12xlarge": 48, "t3.large": 0, "m6g.medium": 0,
		"Standard_D4s_v5": 4, "Standard_F8s_v2": 8, "Standard_B2s": 0, "Standard_D3_v2": 0, "Standard_E8-2s_v5": 0,
	} {
		if got := machineSize(map[string]string{"ec2.instance.type": size, "azure.vm.size": size}); got != want {
			t.Errorf("%s: got %v, want %v", size, got, want)
		}
	}
}

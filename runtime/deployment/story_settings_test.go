package deployment_test

import (
	"cmp"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/testing/seed"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/properties"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest/fixture"
	"github.com/roboconf/workbench/runtime/deployment/release"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd"
	"github.com/roboconf/workbench/runtime/managerd/preferences"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/platform/platformtest"
)

const (
	prodFile    = ".roboconf/environments/prod.properties"
	hostsFile   = ".roboconf/targets/hosts.properties"
	machineFile = "graph/VM/target.properties"
)

// keyTable is a table of keys, with a file that can have them.
type keyTable struct {
	file, base string
	keys       []targetkeys.Key
}

func keyTables() map[string]keyTable {
	var ofRecipe, ofImage []targetkeys.Key
	for _, name := range load.RecipeKeys {
		ofRecipe = append(ofRecipe, targetkeys.Key{Name: name})
	}

	for _, k := range image.Keys() {
		ofImage = append(ofImage, targetkeys.Key{Name: k.Name})
	}

	docker, _ := targetkeys.Find("docker")
	common := slices.Concat(targetkeys.Common, targetkeys.Waits)
	ofEnvironment := slices.Clone(targetkeys.Environment[:len(targetkeys.Environment)-len(targetkeys.Server)])

	// The keys of a move tell the client which place to ask. No deployment reads them.
	ofEnvironment = slices.DeleteFunc(ofEnvironment, func(k targetkeys.Key) bool {
		return slices.Contains([]string{"deployed-as", "moved", "moving-from"}, k.Name)
	})

	tables := map[string]keyTable{
		"preferences": {preferences.File, "", targetkeys.Preferences},
		"environment": {prodFile, "target = hosts", ofEnvironment},
		"one server":  {prodFile, "target = hosts\none-server = true", targetkeys.Server},
		"recipe":      {serverRecipe, "run = serve", ofRecipe},
		"image":       {serverRecipe, "image = web", ofImage},
		"component": {
			machineFile, "id = vm\nhandler = docker", slices.Concat(common, targetkeys.Machine, docker.Keys),
		},
		"any target": {hostsFile, "handler = iaas-ec2", slices.Concat(common, targetkeys.Elsewhere, targetkeys.Boot)},
	}

	for _, h := range targetkeys.Handlers {
		if !h.Missing && h.Name != docker.Name {
			tables[h.Name] = keyTable{hostsFile, "handler = " + h.Name, h.Keys}
		}
	}

	return tables
}

// hostKeyStart is a public key without its last character.
const hostKeyStart = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"

// keySamples has the open part of a name, then values, for the keys whose table has no valid example.
var keySamples = map[string][]string{
	"target":                        {"", "hosts", "more"},
	"target.@<COMPONENT>":           {"VM", "hosts", "more"},
	"target./<MACHINE>":             {"vm", "hosts", "more"},
	"export./<INSTANCE>.<VARIABLE>": {"vm/server.port", "81", "82"},
	"bind./<BINDING>":               {"vm/cache", "redis://a.example.org", "redis://b.example.org"},
	"embedded.host.<machine>":       {"/vm", "192.0.2.1", "192.0.2.2"},
	"engine.constraint":             {"", "disk=ssd", "disk=hdd", "node.labels.a==b", "node.labels.a==c"},
	"ready":                         {"", "tcp", "none"},
	"source.files":                  {"", "git"},
	"stop-signal":                   {"", "INT", "QUIT"},
	"stop-order":                    {"", "main-first", "together"},
	"build.secret.<NAME>":           {"data", "env:A", "env:B"},
	"build.files":                   {"", image.FilesDocker, image.FilesGit},
	"build.builder":                 {"", image.BuilderDockerfile, image.BuilderPack},
	"file.<NAME>":                   {"data", "text:a", "text:b"},
	"file-mode.<NAME>":              {"data", "0440", "0400"},
	"watch.<NAME>":                  {"data", "restart ./a", "restart ./b"},
	"volume.<NAME>":                 {"data", "name=a", "name=b"},
	"localhost":                     {"", "81:db:80", "82:db:80"},
	"network.<NAME>":                {"data", "alias=a", "alias=b"},
	"network-mode":                  {"", "none", "container:other"},
	"cap-drop":                      {"", "NET_RAW", "ALL"},
	"update.failure-action":         {"", image.FailureRollback, image.FailurePause},
	"test.database":                 {"", image.DatabaseRunner, image.DatabaseLab},
	"route.<ADDRESS>":               {"/api", "server", "server:81"},
	"redirect.<ADDRESS>":            {"/old", "/a", "/b"},
	"web.check":                     {"", "/", "/health"},
	"backup.host-key":               {"", hostKeyStart + "A", hostKeyStart + "B"},
}

// samplesOf returns a name for a key, and values of which some are valid.
func samplesOf(k targetkeys.Key) (name string, values []string) {
	name, open := k.Prefix()
	if own := keySamples[k.Name]; own != nil {
		return name + own[0], own[1:]
	} else if open {
		name += "data"
	}

	if k.Secret {
		return name, []string{"${secret:one}", "${secret:two}"}
	}

	values = slices.Concat([]string{k.Example, k.Default}, k.Values, strings.Fields(
		"data other 20 30 true false 2h 3h a@example.org a.example.org:81 https://a.example.org /a /b 81:80 82:80 "+
			"1GiB 2Gi 2g 192.0.2.9 10.9.0.0/24 ssh://a@example.org data,other"))

	_, faults := load.ReadPolicy(properties.Parse(name + " = ?")) // some keys of recipes list their values
	if len(faults) > 0 && faults[0].Word == "?" {
		values = append(values, faults[0].Expected...)
	}

	return name, slices.DeleteFunc(values, func(v string) bool { return v == "" })
}

// keyTrial is a deployment in an environment, with the lines of the file of a table.
type keyTrial struct {
	*fixture.Deployment
	t     *testing.T
	file  string
	lines map[string]string
}

func newKeyTrial(t *testing.T, table keyTable) keyTrial {
	d := keyTrial{t: t, file: table.file, lines: map[string]string{}}
	d.Deployment = fixture.New(t, fixture.App(t, "shop", fixture.Files{
		prodFile: "target = hosts\n", hostsFile: "handler = embedded\nembedded.ip = 192.0.2.1\n",
		".roboconf/targets/more.properties": "handler = embedded\nembedded.ip = 192.0.2.2\n",
		fixture.Graph: "VM { installer: target; children: Server, Cache; }\n" +
			"Server { installer: script; exports: ip, port = 80; imports: cache.*; }\n" +
			"facet cache { exports: ip, port = 1, url = \"redis://a\", user = a, password = a; }\n" +
			"Cache { installer: logger; facets: cache; }\n",
		fixture.Instances: "instance of VM { name: vm; instance of Server { name: server; } " +
			"instance of Cache { name: cache; for: Server; } }\n",
		"extra.yaml": "#cloud-config\n", "data/Dockerfile": "FROM a\n", "other/Dockerfile": "FROM b\n",
	}))

	if table.file == prodFile { // env.NAME is for the components of the user's program
		d.Write(fixture.Files{serverRecipe: "run = serve\nsource = data\n"})
	}

	d.Options.Environment = "prod"
	d.Options.Machines = platformtest.Kind

	for _, e := range properties.Parse(table.base).Entries {
		d.lines[e.Key] = e.Value
	}

	return d
}

// write writes the file with another value for a key; "" removes it. It returns why a push refuses the files.
func (d keyTrial) write(key, value string) error {
	lines := maps.Clone(d.lines)
	text := ""
	lines[key] = value
	for _, key := range slices.Sorted(maps.Keys(lines)) {
		if lines[key] != "" {
			text += key + " = " + lines[key] + "\n"
		}
	}

	if _, faults := load.ReadPolicy(properties.Parse(text)); d.file == serverRecipe && faults != nil {
		return errors.New("check reports " + faults[0].Word)
	}

	d.Write(fixture.Files{d.file: text})
	e, err := environment.Read(d.Options.Source, "prod")
	d.Options.Target = e.Target
	if err == nil && d.file != hostsFile {
		_, err = deployment.ReadTemplate(d.Options.Source, "prod")
	}

	return err
}

// change writes another valid value for a key, and returns it.
func (d keyTrial) change(k targetkeys.Key) (value string, err error) {
	name, values := samplesOf(k)
	for _, value := range values {
		if value == d.lines[name] {
			continue
		}

		invalid := d.write(name, value)
		if invalid == nil {
			return value, nil
		}

		err = cmp.Or(err, invalid)
	}

	return "", err
}

// retargets reports whether the file has targets. A gateway makes the plan for those without the manager.
func (d keyTrial) retargets() bool { return d.file == hostsFile || d.file == prodFile }

// reacts reports whether the plan has a step, other targets, or a line about a key.
func (d keyTrial) reacts(key string) bool {
	var c deployment.Plan
	var err error
	if d.retargets() {
		c, err = deployment.Preview(d.t.Context(), d.Options, release.Wanted{})
	} else {
		c, err = d.Propose(d.t.Context(), release.Wanted{})
	}

	d.Must(err)
	p := c.Summary()

	if d.file == serverRecipe { // new files for the manager alone are not enough
		return slices.ContainsFunc(p.Steps, func(s api.Step) bool { return s.Path == "/vm/server" })
	}

	return !p.Empty || p.Retargeted ||
		(p.ChangedSettings != nil && strings.Contains(strings.Join(planline.Strings(p.Lines), "\n"), key))
}

// try deploys the keys that go together, then changes and removes each. It returns the others.
func (d keyTrial) try(keys []targetkeys.Key) (left []targetkeys.Key) {
	var deployed []targetkeys.Key
	var invalid error
	for _, k := range keys {
		name, _ := samplesOf(k)
		if d.lines[name] == "" {
			var err error
			d.lines[name], err = d.change(k)
			if err != nil {
				left, invalid = append(left, k), errors.Join(invalid, errors.New(k.Name+": "+err.Error()))
				continue
			}
		}

		deployed = append(deployed, k)
	}

	if deployed == nil {
		d.t.Fatalf("keySamples needs valid values:\n%v", invalid)
	}

	d.Must(d.write("", ""))
	d.Up()

	if d.retargets() {
		d.Close()
	}

	if d.reacts("") {
		d.t.Fatal("the deployment differs from its files before any change")
	}

	for _, k := range seed.Sample(deployed, 5) {
		name, _ := samplesOf(k)
		if value, refused := d.change(k); refused == nil && !d.reacts(name) {
			d.t.Errorf("the change of %s from %s to %s is ignored", name, d.lines[name], value)
		} else if refused != nil {
			d.t.Logf("the change of %s is refused", name)
		}

		if refused := d.write(name, ""); refused == nil && !d.reacts(name) {
			d.t.Errorf("the removal of %s is ignored", name)
		}
	}

	return left
}

func TestNoSettingIsIgnored(t *testing.T) {
	t.Parallel()

	for name, table := range keyTables() {
		t.Run(name, func(t *testing.T) {
			fixture.Run(t, func(t *testing.T) {
				for left := table.keys; left != nil; {
					d := newKeyTrial(t, table)
					d.Options.Secret = func(string) (string, error) { return "s3cret", nil }
					left = d.try(left)
				}
			})
		})
	}
}

func TestThePlanNamesAVariableThatNoProcessGets(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		d := fixture.New(t, fixture.App(t, "shop", nil))
		d.Up()
		for key, want := range map[string]bool{"env.MODE": true, "env.@Server.MODE": false} {
			d.Write(fixture.Files{".roboconf/lab.properties": key + " = a\n"})
			c, err := d.Plan(t.Context())
			d.Must(err)
			if text := strings.Join(planline.Strings(c.Lines()),
				"\n"); strings.Contains(text, "no process gets") != want {
				t.Errorf("the plan for %s is %q", key, text)
			}
		}
	})
}

func TestLimitEndsWithItsLine(t *testing.T) {
	byHand := manager.SetLimits{Limited: true, Machines: 7}
	for name, tt := range map[string]struct {
		before func(*fixture.Deployment)
		want   manager.SetLimits
	}{
		"of the files": {before: func(*fixture.Deployment) {}},
		"of a user":    {func(d *fixture.Deployment) { d.Send(byHand) }, byHand},
		"of an earlier manager": {before: func(d *fixture.Deployment) {
			d.Must(os.Remove(filepath.Join(d.Dir, "settings.json")))
		}},
	} {
		t.Run(name, func(t *testing.T) {
			fixture.Run(t, func(t *testing.T) {
				d := fixture.New(t,
					fixture.App(t, "shop", fixture.Files{preferences.File: "autonomic.maximum.vm.number = 2\n"}))
				d.Up()
				tt.before(d)
				d.Must(os.Remove(filepath.Join(d.Source, preferences.File)))
				synctest.Wait()
				d.Up()

				c, err := d.Plan(t.Context())
				if got := d.Present().Automation.Limits; got != tt.want || err != nil || len(c.Lines()) > 0 {
					t.Errorf("the limits are %+v, and the next plan is %q, %v", got, c.Lines(), err)
				}
			})
		})
	}
}

// modelled is a provider whose machines use the keys of the model.
type modelled struct{ platform.Provider }

func (p modelled) Properties(m manager.Machine, agent []string) map[string]string {
	all := platform.ModelKeys(m.Properties)
	maps.Copy(all, p.Provider.Properties(m, agent))
	return all
}

func TestChangedTargetOfAComponentReachesTheManager(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		d := fixture.New(t, fixture.App(t, "shop", fixture.Files{machineFile: "id = vm\nhandler = docker\n"}))
		open := d.Options.Platforms[0].Open
		d.Options.Platforms[0].Open = func(p platform.Deployment) platform.Provider { return modelled{open(p)} }
		d.Up()
		d.Edit(machineFile, "\n", "\nwait.creating = 77\ndocker.network = other\n")

		want := []string{
			machineFile + ": docker.network changed; the machines of this deployment do not use that",
			machineFile + ": wait.creating changed; this applies to new machines",
		}

		if c, err := d.Plan(t.Context()); err != nil || !slices.Equal(planline.Strings(c.Lines()), want) {
			t.Errorf("the plan is %q, %v", c.Lines(), err)
		}

		d.Up()
		targets, err := managerd.Query(t.Context(), d.Manager(), (*manager.Manager).Targets)
		if !slices.ContainsFunc(targets, func(t manager.Target) bool { return t.Properties["wait.creating"] == "77" }) {
			t.Errorf("new machines get %+v, %v", targets, err)
		}
	})
}

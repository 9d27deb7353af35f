package check_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"unicode/utf16"

	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/command"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/job"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/probe"
	"github.com/roboconf/workbench/model/properties"
	"github.com/roboconf/workbench/model/rule"
	"github.com/roboconf/workbench/model/scalar"
	"github.com/roboconf/workbench/model/textfile"
	"github.com/roboconf/workbench/simulator/profile"
)

// typed is a change that a user makes without meaning another thing. It has no effect if code is "". Otherwise that
// finding is at its line.
type typed struct {
	from, to string
	code     diag.Code
}

const nbsp = "\u00a0"

// everyKind has one file of each kind that check reads. Each starts with a comment that is not ASCII.
var everyKind = map[string]struct {
	text  string
	typed []typed
}{
	"descriptor/application.properties": {
		"# café\nname = shop\nversion = 1.0\ndsl-id = roboconf-1.0\n" +
			"graph-entry-point = main.graph\ninstance-entry-point = main.instances\n",
		[]typed{
			{"version = 1.0", "version" + nbsp + "=" + nbsp + "1.0", ""},
			{"version = 1.0", "version = 1.0 # first", diag.XPropertyComment},
			{"version = 1.0", "version = “1.0”", diag.XPropertyQuotes},
			{"= main.graph", `= "main.graph"`, diag.XPropertyQuotes},
			{"dsl-id", "DSL-ID", diag.XUnknownDescriptorKey},
		},
	},
	"graph/main.graph": {
		"# café\nVM {\n\tinstaller: target;\n\tchildren: Server;\n}\n" +
			"Server {\n\tinstaller: logger;\n\texports: load = 0.5, title = \"a b\";\n}\n",
		[]typed{
			{"children: Server;", "children:" + nbsp + "Server; # all", ""},
			{`"a b"`, "“a b”", ""},
			{"installer: target", "Installer: target", diag.PMPropertyNotAppliable},
		},
	},
	"instances/main.instances": {
		"# café\ninstance of VM {\n\tname: vm;\n\tinstance of Server {\n\t\tname: server;\n\t\tServer.load: 0.7;\n\t}\n}\n",
		[]typed{
			{"name: vm;", "name:" + nbsp + "vm; # the only one", ""},
			{"instance of VM", "Instance Of VM", ""},
		},
	},
	"commands/halt.commands": {
		"# café\nwait 90s\nstop all /vm\n",
		[]typed{
			{"wait 90s", "WAIT 1,5 min", diag.XCmdInvalidAmount},
			{"wait 90s", "Wait 1.5" + nbsp + "MIN", ""},
			{"stop all /vm", "Stop All /vm # for the night", ""},
		},
	},
	"rules.autonomic/calm.drl": {
		"# café\nrule \"calm\"\n\tsleep period is 90s\nwhen\n\tbusy\nthen\n\thalt\nend\n",
		[]typed{
			{`"calm"`, "“calm”", ""},
			{"sleep period is 90s", "Sleep Period Is 1" + nbsp + "Min 30 S # at least", ""},
			{"90s", "1,5m", diag.XRuleUnknownAttribute},
		},
	},
	"probes/Server.measures": {
		"# café\n[EVENT system busy every 90s]\ncheck load that value > {{most}} for 2m\n",
		[]typed{
			{"[EVENT system busy every 90s]", "[event System busy every 1.5" + nbsp + "MIN]", ""},
			{"for 2m", "FOR 2 Minutes", ""},
		},
	},
	"probes/Server.measures.properties": {
		"# café\nmost = 1.5\n",
		[]typed{
			{"= 1.5", "=" + nbsp + "1.5" + nbsp, ""},
			{"1.5", "1.5 # high", diag.XPropertyComment},
			{"most", "Most", diag.XProbeUnusedParameter},
		},
	},
	"scheduler/night.properties": {
		"# café\njob-name = soirée\ncommand-file-name = halt\ncron = 0 0 20 ? * MON-FRI\nenabled = false\n",
		[]typed{
			{"false", "False", ""},
			{"= false", "=" + nbsp + "FALSE", ""},
			{"MON-FRI", "mon-fri", ""},
			{"false", "“false”", diag.XPropertyQuotes},
			{"false", "false # holidays", diag.XPropertyComment},
			{"enabled", "Enabled", diag.XPropertyKey},
		},
	},
	"graph/Server/recipe.properties": {
		"# café\njob = true\nrestart = no\nrestart.delay = 90\n",
		[]typed{
			{"true", "TRUE", ""},
			{"= no", "= No", ""},
			{"90", "1.5" + nbsp + "min", ""},
			{"90", "1,5 min", diag.XSetting},
			{"true", `"true"`, diag.XPropertyQuotes},
			{"90", "90 # slow", diag.XPropertyComment},
		},
	},
	"graph/VM/target.properties": {
		"# café\nid = box\nname = boîte\nhandler = docker\ndocker.image = debian\nwait.finish = 1.5\n",
		[]typed{
			{"= debian", "=" + nbsp + "debian", ""},
			{"debian", `"debian"`, diag.XPropertyQuotes},
			{"debian", "debian # stable", diag.XPropertyComment},
			{"1.5", "1,5", diag.XPropertyValue},
			{"docker.image", "Docker.Image", diag.XPropertyKey},
		},
	},
	".roboconf/environments/cloud.properties": {
		"# café\ntarget = amazon\nmanager.address = m:1\nbudget = 99.5\nexpires = 36h\nexpired = remove\n",
		[]typed{
			{"36h", "1D" + nbsp + "12H", ""},
			{"remove", "Remove", ""},
			{"99.5", "99,5", diag.XPropertyValue},
			{"99.5", "99.5" + nbsp + "€", diag.XPropertyValue},
			{"99.5", "99.5\t# a month", diag.XPropertyComment},
			{"amazon", "„amazon“", diag.XPropertyQuotes},
			{"budget", "BUDGET", diag.XEnvironmentName},
		},
	},
	".roboconf/targets/amazon.properties": {
		"# café\nhandler = iaas-ec2\nec2.endpoint = e\nec2.ami = a\nec2.instance.type = t\n" +
			"address = public\nwait.creating = 600\n",
		[]typed{
			{"public", "PUBLIC", ""},
			{"600", "10" + nbsp + "min", ""},
			{"600", "0,5 h", diag.XPropertyValue},
			{"= a\n", "= ‘a’\n", diag.XPropertyQuotes},
			{"= t\n", "= t" + nbsp + "# small\n", diag.XPropertyComment},
		},
	},
	".roboconf/prices/iaas-ec2.properties": {
		"# café\ndate = 2026-12-01\ncurrency = €\nmachine.t = 0.0228\n",
		[]typed{
			{"0.0228", nbsp + "0.0228", ""},
			{"0.0228", "0,0228", diag.XPropertyValue},
			{"2026-12-01", "01/12/2026", diag.XPropertyValue},
			{"machine", "Machine", diag.XPropertyKey},
			{"0.0228", `"0.0228"`, diag.XPropertyQuotes},
		},
	},
	".roboconf/preferences.properties": {
		"# café\nmail.transport = files\nmail.smtp.auth = false\nautonomic.maximum.vm.number = 1000\n",
		[]typed{
			{"files", "Files", ""},
			{"false", "False", ""},
			{"1000", "1" + nbsp + "000", diag.XPropertyValue},
			{"1000", "1000 # cost", diag.XPropertyComment},
		},
	},
	".roboconf/check": {
		"# café\nX_UNUSED_EXPORT = off\ninstances.max = 1000\n",
		[]typed{
			{"= off", "=" + nbsp + "Off", ""},
			{"off", "off # noisy", diag.XPropertyComment},
			{"off", "“off”", diag.XPropertyQuotes},
			{"1000", "1,000", diag.XSetting},
		},
	},
	".roboconf/profile": {
		"# café\nServer start 90s fails 0.5% \"no disk\"\n",
		[]typed{
			{"90s", "1.5" + nbsp + "MIN", ""},
			{`"no disk"`, "“no disk” # rare", ""},
			{"0.5%", "0,5%", diag.XProfileLine},
			{"90s", "1,5 min", diag.XProfileLine},
			{"start", "Start", diag.XProfileLine},
		},
	},
}

func inUTF16(text string, bigEndian bool) string {
	var data []byte
	for _, u := range utf16.Encode([]rune("\ufeff" + text)) {
		data = append(data, byte(u), byte(u>>8))
		if bigEndian {
			slices.Reverse(data[len(data)-2:])
		}
	}

	return string(data)
}

// saved are the ways in which editors save a text.
var saved = map[string]func(string) string{
	"byte-order mark":     func(s string) string { return "\ufeff" + s },
	"CRLF":                strings.NewReplacer("\n", "\r\n").Replace,
	"CR":                  strings.NewReplacer("\n", "\r").Replace,
	"blanks at line ends": strings.NewReplacer("\n", " \t\n").Replace,
	"no last line end":    func(s string) string { return strings.TrimSuffix(s, "\n") },
	"Windows-1252":        strings.NewReplacer("é", "\xe9", "î", "\xee", "€", "\x80").Replace,
	"UTF-16LE with CRLF":  func(s string) string { return inUTF16(strings.ReplaceAll(s, "\n", "\r\n"), false) },
	"UTF-16BE":            func(s string) string { return inUTF16(s, true) },
}

// everyKindWith returns the files with another text for one of them.
func everyKindWith(file, text string) fstest.MapFS {
	files := fstest.MapFS{}
	for name, f := range everyKind {
		files[name] = &fstest.MapFile{Data: []byte(f.text)}
	}

	if file != "" {
		files[file].Data = []byte(text)
	}

	return files
}

// meaningOf describes everything that is read from the files.
func meaningOf(files fstest.MapFS) (string, []diag.Problem) {
	r, found := check.Dir(files, load.Options{})

	text := func(name string) string {
		text, _, _ := textfile.Read(files, name)
		return text
	}

	var b strings.Builder
	report := func(values ...any) { fmt.Fprintln(&b, values...) }
	report(r.App.Descriptor, r.App.Graph.Policy("Server"))
	for _, c := range r.App.Graph.Components() {
		report(c.Name, r.App.Graph.IsMachine(c))
		for _, v := range r.App.Graph.Exports(c) {
			report(v.Name, v.Value)
		}
	}

	for path, i := range model.Walk(r.App.Instances) {
		report(path, i.Component)
		for _, o := range i.Overrides {
			report(o.Name, o.Value)
		}
	}

	halt := command.Parse("halt.commands", "halt", text("commands/halt.commands"))
	context := command.Context{Graph: r.App.Graph, Instances: command.Of(r.App.Instances)}
	for _, in := range command.Run(halt, context).Instructions {
		report(in.Kind, in.For, in.Path.Text)
	}

	calm := rule.Parse("calm.drl", text("rules.autonomic/calm.drl")).Rule
	report(calm.Name.Text, calm.SleepPeriod, len(calm.Events), len(calm.Commands))

	maximum := properties.Parse(text("probes/Server.measures.properties")).Value("most")
	for _, s := range probe.Parse("", text("probes/Server.measures"), map[string]string{"most": maximum}).Sections {
		report(s.Valid, s.Measure)
	}

	for _, j := range job.Of(r.App.Scripts) {
		report(j.Name, j.Command, j.Enabled)
	}

	settings, _ := check.ReadSettings(files)
	durations, _ := profile.Parse("", text(".roboconf/profile"))
	line, _ := durations.Line("Server", "start")
	report(settings, line, properties.Parse(text("graph/VM/target.properties")).Value("docker.image"))

	environment, _ := config.ReadEnvironment(files, "cloud")
	target, _ := config.ReadTarget(files, "amazon", nil)
	prices, _ := config.PricesOf(files, "iaas-ec2")
	preferences, _ := config.Preferences(files)
	for _, v := range []*properties.Values{environment.Values, target, prices, preferences} {
		for _, key := range slices.Sorted(maps.Keys(v.Map)) {
			if d, err := scalar.Seconds(v.Map[key]); err == nil {
				report(key, d)
			} else {
				report(key, v.Map[key])
			}
		}
	}

	return b.String(), found
}

func TestFilesAsPeopleSaveThem(t *testing.T) {
	want, found := meaningOf(everyKindWith("", ""))
	if diag.Has(found, diag.Severe) {
		t.Fatal(found)
	}

	for name, f := range everyKind {
		for way, save := range saved {
			if got, found := meaningOf(everyKindWith(name, save(f.text))); got != want || diag.Has(found, diag.Severe) {
				t.Errorf("%s with %s: got\n%s\nwant\n%s\n%v", name, way, got, want, found)
			}
		}
	}
}

func TestFilesAsPeopleTypeThem(t *testing.T) {
	want, _ := meaningOf(everyKindWith("", ""))
	for name, f := range everyKind {
		for _, c := range f.typed {
			before, after, _ := strings.Cut(f.text, c.from)
			got, found := meaningOf(everyKindWith(name, before+c.to+after))
			named := slices.ContainsFunc(found, func(p diag.Problem) bool {
				return p.Code == c.code && p.Place.File == name && p.Range.Start.Line == strings.Count(before, "\n")+1
			})
			switch {
			case c.code != "" && !named:
				t.Errorf("%s with %q: no %s at its line in %v", name, c.to, c.code, found)
			case c.code == "" && (got != want || diag.Has(found, diag.Severe)):
				t.Errorf("%s with %q: got\n%s\nwant\n%s\n%v", name, c.to, got, want, found)
			}
		}
	}
}

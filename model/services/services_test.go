package services_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/services"
)

const graph = `VM { installer: target; exports: zone = a; }
Shop { installer: script; imports: Account.ip; }
ShopWeb { extends: Shop; exports: ip, port = 80; }
Blog { installer: script; imports: Account.ip; }
BlogWeb { extends: Blog; }
FrontEnd { installer: script; imports: ShopWeb.ip (optional), VM.zone; }
DB { installer: script; exports: size = 1; }
Account { installer: script; exports: ip; }
Peer { installer: script; exports: ip; imports: Peer.ip; }
Tomcat { installer: script; }
`

// application reads instances in a short form: "VM a { DB b {} }".
func application(instances string) *model.Application {
	text := regexp.MustCompile(`(\w+) ([\w-]+) \{`).ReplaceAllString(instances, "instance of $1 { name: $2;")
	lines := strings.NewReplacer("{", "{\n", ";", ";\n", "}", "}\n").Replace
	return load.Dir(fstest.MapFS{
		"descriptor/application.properties": {Data: []byte("name = a\nversion = 1\ngraph-entry-point = a.graph\n" +
			"instance-entry-point = a.instances\n")},
		"graph/a.graph":         {Data: []byte(lines(graph))},
		"instances/a.instances": {Data: []byte(lines(text))},
	}, load.Options{}, nil).App
}

func summary(m *services.Map) string {
	var words []string
	for _, s := range m.Services {
		word := strings.TrimSuffix(fmt.Sprintf("%s*%d", s.Name, len(s.Copies)), "*1")
		word = strings.TrimSuffix(word+"@"+s.Host, "@")
		words = append(words, strings.Join(append([]string{word}, s.Missing...), "?"))
	}

	for _, d := range m.Dependencies {
		words = append(words, d.From+map[bool]string{false: ">", true: "~"}[d.Optional]+d.To)
	}

	return strings.Join(append(words, m.Idle...), " ")
}

func TestFolding(t *testing.T) {
	for _, c := range []struct{ name, instances, want string }{
		{
			"usual",
			"VM f { FrontEnd front-end {} } VM w { count: 3; ShopWeb web {} } VM d { DB server { Account a {} } }",
			"front-end web*3 db front-end~web web>db",
		},
		{"two programs", "VM a { ShopWeb web {} } VM b { BlogWeb web {} }", "shopweb?Account blogweb?Account"},
		{"other names", "VM a { DB left {} DB right {} }", "db*2"},
		{"other values", "VM a { DB db1 {} DB db2 { size: 2; } DB db2-surge { size: 3; } }", "db*3"},
		{"other names and values", "VM a { count: 2; DB small {} DB big { size: 2; } }", "small*2 big*2"},
		{
			"other consumers", "VM a { Shop s {} Blog b {} } VM orders { DB server { Account a { for: Shop; } } } " +
				"VM posts { DB server { Account a { for: Blog; } } }", "shop blog orders posts shop>orders blog>posts",
		},
		{"one application on a server", "VM a { Tomcat t { Shop s {} } }", "tomcat?Account"},
		{"two of them", "VM a { Tomcat t { DB d {} FrontEnd f {} } }", "tomcat db@tomcat frontend@tomcat"},
		{"machines", "VM a {} VM b { VM c {} Tomcat t { VM d { DB db {} } } }", "tomcat db@tomcat /a /b/c"},
		{"a peer alone", "VM a { Peer p {} }", "peer?Peer"},
		{"peers", "VM a { count: 2; Peer p {} }", "peer*2"},
		{"broken", "Vm a { Nothing n {} DB db {} DB db {} } Tomcat t {}", "nothing db tomcat"},
	} {
		if got := summary(services.Of(application(c.instances))); got != c.want {
			t.Errorf("%s: %q, want %q", c.name, got, c.want)
		}
	}
}

func TestStandInsAreOneExternalService(t *testing.T) {
	app := application("VM a { ShopWeb web {} Account x {} } VM b { ShopWeb web {} Account x {} }")
	for _, root := range app.Instances {
		root.Children[1].Overrides = []model.Override{{Name: model.ForProperty, Value: "Shop, " + model.StandInMark}}
	}

	m := services.Of(app)
	if summary(m) != "web*2 account*2 web>account" || !m.At("/b/x").External || !m.Named("web").Entry {
		t.Errorf("%+v", m)
	}
}

func TestWorkGrowsWithTheCopies(t *testing.T) {
	work := func(n int) float64 {
		app := application(fmt.Sprintf("VM a { count: %d; Peer p {} ShopWeb web {} Account x {} }", n))
		return testing.AllocsPerRun(1, func() { services.Of(app) })
	}

	few := work(100)
	many := work(1000)
	if many > 12*few {
		t.Errorf("%v allocations for 100 copies, %v for 1000", few, many)
	}
}

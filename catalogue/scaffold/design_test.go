package scaffold

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/catalogue/edit"
)

func TestInitKeepsTheEditsOfServices(t *testing.T) {
	for name, files := range map[string]map[string]string{
		"source": {"requirements.txt": "psycopg2-binary\n", "Procfile": "web: python3 app.py\n", "app.py": ""},
		"compose": {"Dockerfile": "FROM python\n", "app.py": "", "compose.yaml": `services:
  web: {build: ., ports: ["5000:5000"], depends_on: [postgresql]}
  postgresql: {image: postgres, volumes: ["data:/var/lib/postgresql/data"]}
volumes: {data: {}}
`},
	} {
		t.Run(name, func(t *testing.T) {
			must := func(err error) {
				t.Helper()
				if err != nil {
					t.Fatal(err)
				}
			}

			root := filepath.Join(t.TempDir(), "shop")
			ctx := t.Context()
			initialised := func() *edit.Draft {
				p, err := PlanInit(ctx, root, InitOptions{})
				must(err)
				must(p.Apply(ctx))
				d, err := edit.Open(p.Model)
				must(err)

				return d
			}

			must(writeFiles(root, files))
			d := initialised()
			must(d.AddOwn(ctx, edit.Own{Command: "python3 app.py work", Needs: []string{"redis"}}))
			must(d.SetCount(ctx, "web", 2))
			must(d.Disconnect("web", "postgresql"))
			must(d.Rename("web", "site"))

			c, err := d.Finish()
			must(err)
			must(c.Write(ctx))

			d = initialised()
			var got []string
			for _, n := range d.Services().Dependencies {
				got = append(got, fmt.Sprint(n.From, ">", n.To, len(d.Services().Named(n.To).Copies)))
			}

			slices.Sort(got)
			if strings.Join(got, " ") != "haproxy>site2 worker>postgresql1 worker>redis1" {
				t.Errorf("the services are %s after\n%s", got, c.Diff())
			}

			for _, s := range d.Services().Services {
				must(d.Delete(s.Name))
			}

			_, err = d.Finish()
			must(err)
		})
	}
}

func TestEditedSettingsSurviveARefresh(t *testing.T) {
	const services = `services:
  web: {image: nginx, ports: ["8080:80"], environment: {MODE: a, OLD: b}}
`
	ctx := t.Context()
	root := filepath.Join(t.TempDir(), "shop")
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}

	must(writeFiles(root, map[string]string{"compose.yaml": services}))
	p, err := PlanInit(ctx, root, InitOptions{})
	must(err)
	must(p.Apply(ctx))

	edited := map[edit.SettingKey]string{
		edit.SettingImage: "nginx:alpine", edit.SettingCommand: "nginx -g 'daemon off;'", edit.SettingPort: "81",
		edit.SettingPublished: "9090:81", edit.SettingVariables: "MODE=c NEW=d",
	}

	d, err := edit.Open(p.Model)
	must(err)
	must(d.Configure(ctx, "web", edited))
	c, err := d.Finish()
	must(err)
	must(c.Write(ctx))

	must(writeFiles(root, map[string]string{
		"compose.yaml": strings.Replace(services, "{image", "{working_dir: /tmp, image", 1) + "  cache: {image: redis}\n",
	}))
	_, err = Refresh(ctx, p.Model, RefreshOptions{})
	must(err)

	d, err = edit.Open(p.Model)
	must(err)
	settings, err := d.Settings("web")
	must(err)

	if d.Services().Named("cache") == nil {
		t.Error("the model is not refreshed")
	}

	for key, value := range edited {
		if !slices.Contains(settings, edit.Setting{Key: key, Value: value}) {
			t.Errorf("%s is not %q in %v", key, value, settings)
		}
	}
}

package compose

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// The keys of a service have the expected effect on the files of the application and on the report.
func TestServices(t *testing.T) {
	for name, c := range map[string]struct {
		compose string
		holds   map[string]string // by file
		says    []Note            // the beginning of their texts
		silent  bool              // there are no notes about something changed, to do or left out
	}{
		"ports of each protocol": {
			compose: `{web: {image: x, entrypoint: run, ports: ["53:53/tcp", "53:53/udp", {target: 51820, published: "51820", protocol: udp}, "[::1]:1:2", "127.0.0.1:3:4"]}}`,
			holds:   map[string]string{"graph/WebMachine/target.properties": "docker.ports = 53:53, 53:53/udp, 51820:51820/udp, [::1]:1:2, 127.0.0.1:3:4\n"}, silent: true,
		},
		"an image that a package could replace": {
			compose: `{db: {image: "mirror.example:5000/library/postgres:16", entrypoint: run},
				own: {image: postgres-tools, entrypoint: run},
				api: {image: x, entrypoint: run, depends_on: [db]}, mail: {image: x, entrypoint: run, depends_on: [db, own]}}`,
			says: []Note{{"db", Offered, "image", "the package postgresql has recipes for PostgreSQL 15; to use it, " +
				"delete Db and its imports, then: roboconf add postgresql --for Api,Mail"}},
		},
		"one of a range of ports": {
			compose: `{web: {image: x, entrypoint: run, ports: ["8000-8010:80", "90"]}}`,
			holds:   map[string]string{"graph/WebMachine/target.properties": "docker.ports = 0:80, 0:90\n"},
			says:    []Note{{"web", Changed, "ports", "80 is exported as port"}, {"web", Kept, "ports", "90 is exported as port_90"}},
		},
		"ten thousand ports": {
			compose: `{call: {image: x, entrypoint: run, ports: ["10000-20000:10000-20000/udp"]}}`,
			holds:   map[string]string{"graph/CallMachine/target.properties": "10063:10063/udp\n"},
			says:    []Note{{"call", Left, "ports", "9937 more of its ports"}},
		},
		"a port whose variable has no value": {
			compose: `{web: {image: x, entrypoint: run, ports: ["${NO}:80", "${YES:-81}:81"], environment: {A: "${OTHER}", B: "${OTHER:-b}"}}}`,
			holds:   map[string]string{"graph/WebMachine/target.properties": "docker.ports = 0:80, 81:81\n", "graph/Web/scripts/environment.sh": "export A=\"${OTHER:-}\"\nexport B='b'\n"},
			says:    []Note{{"", Changed, "${NO}", "has no value in .env"}, {"web", Changed, "environment", "OTHER has no value here, so it is empty"}},
		},
		"a port of several machines": {
			compose: `{web: {image: x, entrypoint: run, scale: 2, ports: ["8000:80"]}}`,
			holds:   map[string]string{"graph/WebMachine/target.properties": "docker.ports = 0:80\n", "instances/main.instances": "count: 2;"},
			says:    []Note{{"web", Changed, "ports", "80 is exported as port"}},
		},
		"what says nothing is no loss": {
			compose: `{web: {image: x, entrypoint: run, restart: "no", healthcheck: {disable: true}, volumes: [], deploy: {mode: replicated, endpoint_mode: vip}, network_mode: bridge, x-own: 1, init: true}}`,
			silent:  true,
		},
		"the work of a job is waited for": {
			compose: `{init: {image: x, entrypoint: [load, it]}, web: {image: x, entrypoint: run, depends_on: {init: {condition: service_completed_successfully}}}}`,
			holds:   map[string]string{"graph/Init/recipe.properties": "job = true\n", "graph/Init/scripts/start.sh": "exec 'load' 'it'\n}\n\nprogram\n"}, silent: true,
		},
		"what is healthy is waited for": {
			compose: `{db: {image: x, entrypoint: run, healthcheck: {test: "is it $$HOME", interval: 5s, retries: 4, start_period: 1m, timeout: 3s}}}`,
			holds: map[string]string{
				"graph/Db/scripts/health.sh": "exec $each 'sh' '-c' 'is it $HOME'\n",
				"graph/Db/recipe.properties": "health.sh\"\ntimeout.start = 1m20s\n",
			}, silent: true,
		},
		"arguments belong to the entry point of the image": {
			compose: `{db: {image: x, command: ["--data", "/x"]}}`,
			holds:   map[string]string{"graph/Db/scripts/run.sh": "Write here: exec PROGRAM '--data' '/x'\n"},
			says:    []Note{{"db", ToDo, "command", "--data /x are arguments of the entry point"}},
		},
		"aliases are names of a service": {
			compose: `{db: {image: x, networks: {default: {aliases: [store]}}}, cache: {image: x}, web: {image: x, links: ["cache:memory"], environment: {A: "http://store:1/", B_HOST: memory}}}`,
			holds:   map[string]string{"graph/Web/scripts/environment.sh": "export A='http://'\"${Db_0_ip:-}:${Db_0_port:-}\"'/'\nexport B_HOST=\"${Cache_0_ip:-}\"\n"},
		},
		"addresses in commands": {
			compose: `{db: {image: x}, web: {image: x, entrypoint: [wait, "db:5432", db, "--name=db", "--", "serve", "http://u@db/x", "web:1"]}}`,
			holds: map[string]string{
				"graph/Web/scripts/run.sh": `exec 'wait' "${Db_0_ip:-}:${Db_0_port:-}" 'db' '--name=db' ` +
					`'--' 'serve' 'http://u@'"${Db_0_ip:-}"'/x' 'web:1'`,
				"graph/main.graph": "imports: Db.ip, Db.port;",
			},
		},
		"nothing waits for a service without machines": {
			compose: `{db: {image: x, deploy: {replicas: 0}}, web: {image: x, depends_on: [db]}, tool: {image: x, profiles: [a], depends_on: [web]}}`,
			holds:   map[string]string{"graph/main.graph": "imports: Db.ip (optional);"},
			says:    []Note{{"db", Changed, "deploy.replicas", "it has no instance"}, {"tool", Changed, "profiles", "it runs with the profile a only"}},
		},
		"a profile that a service needs": {
			compose: `{db: {image: x, profiles: [a]}, web: {image: x, depends_on: [db]}}`,
			holds:   map[string]string{"instances/main.instances": "instance of DbMachine"},
		},
		"policies of restart": {
			compose: `{a: {image: x, restart: "on-failure:3"}, b: {image: x, deploy: {restart_policy: {condition: on-failure, delay: 5s}}}, c: {image: x, restart: always}}`,
			holds:   map[string]string{"graph/A/recipe.properties": "restart = on-failure:3\n", "graph/B/recipe.properties": "restart.delay = 5s\nrestart = on-failure\n"},
			says:    []Note{{"c", Kept, "restart", "restart = on-failure in"}},
		},
		"how a program is stopped": {
			compose: `{a: {image: x, stop_signal: SIGINT, stop_grace_period: 1m}}`,
			holds: map[string]string{
				"graph/A/scripts/stop.sh":   "[ $tries -lt 300 ]; do\n\t[ $tries -ne 0 ] || kill -s INT ",
				"graph/A/recipe.properties": "timeout.stop = 1m0s\n",
			},
		},
		"options of containers": {
			compose: `{a: {image: x, entrypoint: run, mem_limit: 512m, cpus: 0.1, cap_add: [NET_ADMIN, SYS_TIME], extra_hosts: ["b:1.2.3.4", "a:1.2.3.4"]}}`,
			holds: map[string]string{"graph/AMachine/target.properties": "docker.option.run.cap-add = NET_ADMIN,SYS_TIME\ndocker.option.run.extra-hosts = a:1.2.3.4,b:1.2.3.4\n" +
				"docker.option.run.memory = 536870912\ndocker.option.run.nano-cpus = 100000000\n"}, silent: true,
		},
		"data that outlive machines": {
			compose: "{a: {image: x, entrypoint: run, volumes: [\"db:/var/lib/db\", \"db:/again\", \"./x/db:/data\", \"/cache\", {type: tmpfs, target: /run, tmpfs: {size: 1024}}], tmpfs: /tmp}}\nvolumes: {db: {}}",
			holds:   map[string]string{"graph/AMachine/target.properties": "docker.volumes = db:/var/lib/db, db:/again, db-2:/data\ndocker.option.run.tmpfs = /run:size=1024,/tmp\n"},
			says:    []Note{{"a", Kept, "volumes", "/var/lib/db is kept"}, {"a", Changed, "volumes", "/data is kept"}, {"a", Changed, "volumes", "/cache lives on"}},
		},
		"data that services share": {
			compose: "{a: {image: x, volumes: [\"db:/a\"]}, b: {image: x, volumes: [\"db:/b\", \"/etc/ssl:/etc/ssl:ro\"]}}\nvolumes: {db: {}}",
			says:    []Note{{"a", Changed, "volumes", "/a is kept by docker.volumes: each service has its own"}, {"b", Left, "volumes", "/etc/ssl is /etc/ssl of the host"}},
		},
		"secrets that are files": {
			compose: "{a: {image: x, secrets: [pass, {source: other, target: /etc/other}]}}\nsecrets: {pass: {file: ./pass.txt}, other: {environment: OTHER}}",
			holds: map[string]string{
				"graph/A/scripts/run.sh":           "(umask 077 && printf %s \"${OTHER:-}\" >'/etc/other')",
				"graph/AMachine/target.properties": "docker.option.env.PASS = ${secret:demo.PASS}\n",
			},
			says: []Note{{"a", ToDo, "secrets", "pass is asked for by roboconf secret set demo.PASS; " +
				"run.sh writes it to /run/secrets/pass"}},
		},
	} {
		t.Run(name, func(t *testing.T) {
			app := folder(t, map[string]string{"compose.yaml": "services: " + c.compose})
			for file, text := range c.holds {
				if !strings.Contains(app.text(file), text) {
					t.Errorf("%s has no %q:\n%s", file, text, app.text(file))
				}
			}
			for _, want := range c.says {
				if !app.tells(want) {
					t.Errorf("the report has no %v:\n%v", want, app.Notes)
				}
			}
			for _, n := range app.Notes {
				if c.silent && n.Fate != Kept && n.Fate != Idle {
					t.Errorf("told without need: %v", n)
				}
			}
		})
	}
}

func (a *Application) tells(want Note) bool {
	for _, n := range a.Notes {
		if n.Service == want.Service && n.Fate == want.Fate && n.Key == want.Key && strings.HasPrefix(n.Text, want.Text) {
			return true
		}
	}
	return false
}

// Paths are relative to the folder of the file that contains them, not to the working directory. Missing files are
// reported.
func TestFilesBesideTheComposeFile(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.WriteFile("web.env", []byte("COLOUR=red"), 0o600); err != nil {
		t.Fatal(err)
	}
	app := folder(t, map[string]string{
		"compose.yaml": `
include: [sub/compose.yaml]
services:
  web: {image: x, env_file: [web.env, .env.production, {path: may.env, required: false}], label_file: no.labels}
  api: {extends: {file: sub/base.yaml, service: base}}
`,
		"web.env": "COLOUR=blue", "sub/base.env": "COLOUR=green", "sub/cache.env": "COLOUR=black",
		"sub/compose.yaml": "services: {cache: {image: x, env_file: cache.env}}", "sub/base.yaml": "services: {base: {image: x, env_file: base.env}}",
		"compose.override.yaml": "services: {web: {environment: {DEBUG: 'on'}}}",
	})
	for component, colour := range map[string]string{"Web": "blue", "Api": "green", "Cache": "black"} {
		if env := app.text("graph/" + component + "/scripts/environment.sh"); !strings.Contains(env, "export COLOUR='"+colour+"'\n") {
			t.Errorf("%s is not %s:\n%s", component, colour, env)
		}
	}
	if !strings.Contains(app.text("graph/Web/scripts/environment.sh"), "export DEBUG='on'") {
		t.Error("the override file beside it was not read")
	}
	for _, want := range []Note{{"web", ToDo, "env_file", ".env.production is not here"}, {"web", Left, "label_file", ""}, {"", Kept, "override", "compose.override.yaml"}} {
		if !app.tells(want) {
			t.Errorf("the report has no %v: %v", want, app.Notes)
		}
	}
}

func TestSeveralFilesAndAPipe(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.WriteFile("more.yaml", []byte("services: {web: {image: 'b:${TAG}'}}"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(".env", []byte("TAG=2"), 0o600); err != nil {
		t.Fatal(err)
	}
	app, err := ReadFrom(t.Context(), Source{Files: []string{"-", "more.yaml"}, Stdin: strings.NewReader("name: piped\nservices: {web: {image: a, command: run}}")}, "")
	if err != nil {
		t.Fatal(err)
	}
	if app.Name != "piped" ||
		!strings.Contains(app.text("graph/WebMachine/target.properties"), "docker.image = b:2\n") ||
		!strings.Contains(app.text("graph/Web/scripts/run.sh"), "exec 'run'") {
		t.Errorf("%s:\n%s", app.Name, app.text("graph/WebMachine/target.properties"))
	}
}

// Errors name the service and the key, in the words of this package.
func TestErrorsNameServiceAndKey(t *testing.T) {
	for text, want := range map[string]string{
		"services: {web: {imagee: x}}":                                "service web: imagee is no key of a service; did you mean image?",
		"services: {web: {image: x, ports: ['80:eighty']}}":           "service web, ports: invalid containerPort: eighty",
		"services: {a: {image: x}, b: {image: x, deploy: {no: 1}}}":   "service b, deploy: additional properties 'no' not allowed",
		"services: {a: {image: x, mem_limit: much}}":                  "service a, mem_limit: invalid size: 'much'",
		"services: {a: {image: x, healthcheck: {test: true}}}":        "service a, healthcheck.test: must be a string",
		"services: {a: {image: x, healthcheck: {interval: '${NO}'}}}": `service a, healthcheck.interval: time: invalid duration ""; .env gives no value to NO`,
		"services:\n  a:\u00a0\n    image: x\n":                       "; line 2 of compose.yaml has U+00A0 (no-break space), which YAML takes for a letter: replace it",
		"service: {a: {image: x}}":                                    "additional properties 'service' not allowed",
	} {
		file := filepath.Join(t.TempDir(), "compose.yaml")
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		_, err := ReadFrom(t.Context(), Source{Files: []string{file}}, "")
		if err == nil || !strings.HasPrefix(err.Error(), "read "+file+": ") || !strings.Contains(err.Error(), want) {
			t.Errorf("%s\n got %v\nwant %s", text, err, want)
		}
	}
}

// An image whose tag has no value is written without the tag and reported, because every engine would reject it.
func TestAnImageWithoutItsTagIsTold(t *testing.T) {
	app := folder(t, map[string]string{"compose.yaml": "services: {web: {image: 'example.org:5000/web:${TAG}'}}"})
	if !strings.Contains(app.text("graph/WebMachine/target.properties"), "docker.image = example.org:5000/web\n") ||
		!app.tells(Note{"web", ToDo, "image", "example.org:5000/web:${TAG} lacks its tag"}) {
		t.Error(app.Notes)
	}
}

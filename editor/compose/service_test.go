package compose

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/properties"
)

// project converts files that are written into a new folder. The shell has the variable FROM_SHELL.
func project(t *testing.T, files map[string]string, from Source) (*Application, error) {
	t.Helper()

	dir := write(t, files, nil)
	if from.Files == nil {
		from.Files = []string{Find(dir)}
	}

	from.Files = slices.Clone(from.Files)
	for i, name := range from.Files {
		from.Files[i] = filepath.Join(dir, name)
	}

	from.Model = filepath.Join(dir, from.Root, "roboconf")
	from.Root = filepath.Join(dir, from.Root)
	from.LookupEnv = func(name string) (string, bool) { return "3", name == "FROM_SHELL" }

	return ReadFrom(t.Context(), from, "demo")
}

// wantKeys checks lines "KEY = VALUE" of the recipe of a component, without escapes; "KEY" alone must be missing.
func wantKeys(t *testing.T, app *Application, component, lines string) {
	t.Helper()

	text := app.text("graph/" + component + "/recipe.properties")
	got := map[string]string{}
	f := properties.Parse(text)
	for _, e := range f.Entries {
		got[e.Key] = f.Exact(e)
	}

	for line := range strings.SplitSeq(lines, "\n") {
		key, want, wanted := strings.Cut(strings.TrimLeft(line, "\t"), " =")
		if value, ok := got[key]; ok != wanted || value != strings.TrimPrefix(want, " ") {
			t.Errorf("%s: want %q in\n%s", component, line, text)
		}
	}

	if found := findings(app); diag.Has(found, diag.Warning) {
		t.Errorf("findings: %v\n%s", found, text)
	}
}

func report(app *Application) string {
	var b strings.Builder
	for _, n := range app.Notes {
		if n.Fate != Kept {
			fmt.Fprintf(&b, "%s: %s: %s\n", n.At, n.Key, n.Text)
		}
	}
	return b.String()
}

func TestKeysOfAService(t *testing.T) {
	for service, want := range map[string]string{
		`command: "a '${B:-x y}' $$c"`:    `command = a '${B:-x y}' $$c`,
		`command: [a, "${B}", "<c>"]`:     `command = ["a", "${B}", "<c>"]`,
		`command: "[ -f x ]"`:             `command = [ -f x ]`,
		`command: null, entrypoint: []`:   "command\nentrypoint = []",
		`entrypoint: ""`:                  "entrypoint = []",
		`user: "${UID:-1}:${GID}"`:        "user = ${UID:-1}:${GID}",
		`working_dir: /app, tty: true`:    "workdir = /app\ntty = true\nstdin",
		`hostname: a, container_name: bc`: "hostname = a\naliases = bc, web",
		`scale: "${FROM_SHELL}"`:          "aliases = web",

		`environment: [A=$TOKEN, B, "C=", 'D=a\b #c', FROM_SHELL]`: "" +
			"env.A = $TOKEN\nenv-pass = B, FROM_SHELL\nenv.C =\nenv.D = a\\b #c",
		`environment: {A: 1, B: null, c.d: "x ", E: '"q"'}`: "" +
			"env.A = 1\nenv-pass = B\nenv.c.d = x \nenv.E = \"q\"",
		`environment: {A: "Hello {{ip}}", B: "{ip}"}`: "" +
			"env.A = Hello {{ip}}\nenv.B = {ip}\nenv-literal = A",
		`environment: {A: "${COMPOSE_PROJECT_NAME}-$$COMPOSE_PROJECT_NAME"}`: "" +
			"env.A = shop-$$COMPOSE_PROJECT_NAME",
		`env_file: [.env, {path: a.env, required: false, format: raw}]`: "" +
			"env-files = lab:.env, optional:raw:a.env",
		`labels: ["a.b=Host($$x)", c]`: "label.a.b = Host($$x)\nlabel.c =",

		`ports: [80, "${P:-81}:81", "7000-7010:7000-7010/udp"]`: "" +
			"ports = 80, ${P:-81}:81, 7000-7010:7000-7010/udp",
		`ports: [{target: 80, published: "$P", host_ip: "::1"}]`: "ports = [::1]:$P:80",
		`ports: ["8080:80", "6005-6015:81"], scale: 2`:           "ports = 80, 6005-6015:81",
		`ports: ["53:53/tcp", "53:53/udp", "[::1]:1:2"]`:         "ports = 53:53/tcp, 53:53/udp, [::1]:1:2",
		`ports: ["10000-20000:10000-20000/udp", 80]`:             "ports = 80",
		`ports: [80], command: sleep infinity`:                   "ready = none",
		`expose: [80], command: [tail, -f, /dev/null]`:           "ready = none",
		`ports: [80], command: sh -c "sleep 5; serve"`:           "ready",

		`volumes: [".:/app", /app/node_modules, "data:/d:ro", "~/x:/x"]`: "" +
			"volumes = .:/app, /app/node_modules, data:/d:ro, ~/x:/x",
		`volumes: ["${PWD}/a:/a", "${DIR:-./b}:/b", "$NONE/c:/c"]`: "" +
			"volumes = ./a:/a, ${DIR:-./b}:/b, $NONE/c:/c",
		`volumes: ["./a:/a:ro,z", "/etc/b:/b"]`:                             `volumes = ["./a:/a:ro,z", "/etc/b:/b"]`,
		`volumes: [{type: bind, source: a, target: /a, read_only: true}]`:   "volumes = ./a:/a:ro",
		`tmpfs: /a, volumes: [{type: tmpfs, target: /b, tmpfs: {size: 9}}]`: "option.tmpfs = /b:size=9,/a",

		`secrets: [{source: s, target: t, uid: "5", mode: 0440}]`: "file./run/secrets/t = file:s.txt\n" +
			"file-owner./run/secrets/t = 5:0\nfile-mode./run/secrets/t = 0440",
		`configs: [inline, {source: file, target: /etc/f}]`: "" +
			"file./inline = text:a $TOKEN\nvolumes = ./s.txt:/etc/f:ro",

		`healthcheck: {test: [CMD, a, b], interval: 90s, timeout: 1.5s, retries: 2}`: "" +
			`health = ["a", "b"]` +
			"\nhealth.interval = 90s\nhealth.timeout = 1500ms\nhealth.retries = 2",
		`healthcheck: {test: "a $$B"}`:                             "health = a $$B",
		`healthcheck: {disable: true}`:                             "health = none",
		`healthcheck: {interval: 1s}`:                              "health\nhealth.interval = 1s",
		`healthcheck: {interval: 99h}`:                             "health.interval = 86400s",
		`restart: unless-stopped`:                                  "restart = always",
		`restart: "on-failure:4"`:                                  "restart = on-failure:4",
		`stop_signal: SIGINT`:                                      "stop-signal = SIGINT",
		`mem_limit: 512m, cpus: 0.1`:                               "option.memory = 536870912\noption.nano-cpus = 100000000",
		`cap_add: [A, B], extra_hosts: ["b:1.2.3.4", "a:1.2.3.4"]`: "option.cap-add = A,B\noption.extra-hosts = a:1.2.3.4,b:1.2.3.4",
		`networks: {default: {aliases: [store]}}`:                  "aliases = store, web",
		`stop_grace_period: 1m30s`:                                 "timeout.stop = 90s\nrestart = no",
		`read_only: true, pid: host`:                               "option.readonly-rootfs = true\noption.pid-mode = host",
		`deploy: {restart_policy: {condition: on-failure, max_attempts: 2, delay: 3s}}`: "" +
			"restart = on-failure:2\nrestart.delay = 3s",

		`build: {context: sub, dockerfile: D, target: t, args: [A=$TOKEN, FROM_SHELL], secrets: [s]}`: "" +
			"build = sub\n" +
			"build.dockerfile = D\nbuild.target = t\nbuild.arg.A = $TOKEN\nbuild.pass = FROM_SHELL\nbuild.secret.s = file:s.txt",
		`build: {context: sub, dockerfile_inline: FROM x}`: "" +
			"build.dockerfile = ../roboconf/graph/Web/Dockerfile",
		`build: {additional_contexts: ["a=${A:-x}", "b=docker-image://y"]}`: "" +
			"build.context.a = ${A:-x}\nbuild.context.b = docker-image://y",
		`labels: ["r.${N:-a}.rule=$B"], environment: ["V_${N:-a}=$B"]`: "" +
			"label.r.a.rule = $B\nenv.V_a = $B",
		`build: "https://example.org/a.git#main"`: "build = https://example.org/a.git#main",
	} {
		t.Run(service, func(t *testing.T) {
			app, err := project(t, map[string]string{
				"compose.yaml": "name: shop\nservices:\n  web: {image: x, " + service + "}\nvolumes: {data: {}}\n" +
					"secrets: {s: {file: s.txt}}\nconfigs: {inline: {content: a $TOKEN}, file: {file: s.txt}}\n",
				".env": "TOKEN=hunter2\n", "s.txt": "hunter2",
			}, Source{})
			if err != nil {
				t.Fatal(err)
			}

			wantKeys(t, app, "Web", want)
			if all := fmt.Sprint(app); strings.Contains(all, "hunter2") || strings.Contains(all, "\x00") {
				t.Errorf("a value of .env or a mark is in %q", all)
			}
		})
	}
}

func TestDependencies(t *testing.T) {
	app, err := project(t, map[string]string{"Dockerfile": "FROM shop-base:latest\n", "compose.yaml": `name: shop
services:
  web:
    build: {additional_contexts: {assets: "service:assets"}}
    environment: {CACHE: "redis://cache:6379"}
    links: ["queue:mq"]
    depends_on:
      db: {condition: service_healthy}
      migrate: {condition: service_completed_successfully}
      mail: {condition: service_started, required: false}
  base: {build: {dockerfile_inline: FROM x}}
  assets: {image: assets, build: {dockerfile_inline: FROM x}}
  migrate: {image: assets}
  db: {image: x}
  cache: {image: x}
  queue: {image: x}
  mail: {image: x, profiles: [mail]}
  debug: {image: x, profiles: [debug]}
`, ".env": "COMPOSE_PROFILES=debug\n"}, Source{})
	if err != nil {
		t.Fatal(err)
	}

	wantKeys(t, app, "Web",
		"start-after = Mail, Queue\nbuild.context.assets = component:Assets\nbuild.after = Assets, Base")
	wantKeys(t, app, "Migrate", "job = true\nimage = assets\nbuild.after")
	wantKeys(t, app, "Base", "image = shop-base")
	wantKeys(t, app, "Queue", "aliases = mq, queue")
	if graph := app.text("graph/main.graph"); !strings.Contains(graph,
		"imports: Db.ip, Mail.ip (optional), Migrate.ip, Queue.ip;") {
		t.Errorf("a name is no dependency:\n%s", graph)
	}

	if instances := app.text("instances/main.instances"); strings.Contains(instances, "mail") ||
		!strings.Contains(instances, "debug") {
		t.Errorf("only the profile of .env is on:\n%s", instances)
	}
}

// Paths start at the root, wherever their file is, and files merge as in Compose.
func TestSeveralFiles(t *testing.T) {
	files := map[string]string{
		"compose.yaml": "" +
			"include: [db/compose.yaml]\nservices:\n  web: {extends: {file: base/web.yaml, service: web}, ports: ['80:80']}\n",
		"compose.override.yaml": "" +
			"services:\n  web: {ports: ['80:80', '81:81'], volumes: ['./other:/app'], environment: [A=2]}\n",
		"compose.prod.yaml": "services:\n  web: {ports: !override ['90:80'], environment: {A: 3}}\n",
		"base/web.yaml": "" +
			"services:\n  web: {build: '${SRC:-src}', volumes: ['.:/app'], environment: {A: 1}}\n",
		"db/compose.yaml": "" +
			"services:\n  db: {image: x, volumes: ['./${D:-data}:/d', '${ABS:-/srv}:/e'], environment: [OWN]}\n",
		"db/.env": "OWN=hunter2\n",
	}

	app, err := project(t, files, Source{})
	if err != nil {
		t.Fatal(err)
	}

	wantKeys(t, app, "Web", "build = base/${SRC:-src}\nports = 80:80, 81:81\nvolumes = ./other:/app\nenv.A = 2")
	wantKeys(t, app, "Db", "volumes = ./db/${D:-data}:/d, ${ABS:-/srv}:/e\nenv-pass = OWN\nvariable-files = db/.env")
	if !slices.Equal(app.Sources, []string{"compose.yaml", "compose.override.yaml"}) ||
		!strings.Contains(report(app), "not read: compose.prod.yaml;") {
		t.Errorf("%v\n%s", app.Sources, report(app))
	}

	if app, err = project(t, files, Source{
		Files: []string{"compose.yaml", "compose.prod.yaml"},
		Root:  "model",
	}); err != nil {
		t.Fatal(err)
	}

	wantKeys(t, app, "Web", "ports = 90:80\nvolumes = ../base:/app\nenv.A = 3")
}

func TestTheVariablesOfAnInclude(t *testing.T) {
	app, err := project(t, map[string]string{
		"compose.yaml":    "include: [{path: db/compose.yaml, env_file: [a.env, b.env]}]\nservices: {web: {image: x}}\n",
		"db/compose.yaml": "services: {db: {image: x, secrets: [s]}}\nsecrets: {s: {environment: KEY}}\n",
		"a.env":           "KEY=hunter2\n", "b.env": "",
	}, Source{})
	if err != nil || report(app) != "" {
		t.Fatal(err, app)
	}

	wantKeys(t, app, "Db", "variable-files = b.env, a.env\nfile./run/secrets/s = env:KEY")
	wantKeys(t, app, "Web", "variable-files")
}

func TestFindingsAreAtTheirLines(t *testing.T) {
	app, err := project(t, map[string]string{
		".env.prod.example": "",
		"Dockerfile":        "FROM x\n",
		"compose.yaml": `
x-common: &common
  userns_mode: host
services:
  web:
    <<: *common
    build: .
    env_file: .env.prod
    network_mode: host
    mem_limit: ${MEMORY:-1g}
    environment: {A: "${NEEDED:?}", B: $EMPTY}
    volumes:
      - data:/data
      - /var/run/docker.sock:/var/run/docker.sock
  db:
    build: nowhere
    pid: "service:web"
    networks: [back]
    secrets: [key]
networks: {back: {internal: true}}
volumes:
  data: {external: true}
secrets: {key: {external: true}}
`,
	}, Source{})
	if err != nil {
		t.Fatal(err)
	}

	for want := range strings.Lines(`3: userns_mode: left out
8: env_file: .env.prod is missing; create it from the sample: cp .env.prod.example .env.prod
9: network_mode: left out
10: mem_limit: the model stores the current value
11: : NEEDED is required
11: : without a value, and so empty: EMPTY;
12: volumes: through the socket of the engine
14: volumes: /var/run/docker.sock is outside of the project
16: build: nowhere/Dockerfile is missing
17: pid: service:web is left out
19: secrets: key is left out
22: volumes.data: the external volume data is used`) {
		want = "compose.yaml:" + strings.TrimSpace(want)
		if !strings.Contains(report(app), want) {
			t.Errorf("no %q in\n%s", want, report(app))
		}
	}
}

func TestADockerfileInLowerCaseIsFound(t *testing.T) {
	app, err := project(t, map[string]string{
		"dockerfile":   "FROM x\n",
		"compose.yaml": "services: {web: {build: .}}\n",
	}, Source{})
	if err != nil {
		t.Fatal(err)
	}

	if strings.Contains(report(app), "is missing") {
		t.Error(report(app))
	}
}

func TestWhatComposeRefusesIsRefused(t *testing.T) {
	for service, want := range map[string]string{
		"healthcheck:\n      start_interval: 1s": "" +
			"compose.yaml:5: service web: healthcheck.start_interval requires",
		"restart: sometimes":        "compose.yaml:4: service web: restart must be",
		"volumes: ['data:/data']":   "undefined volume data",
		"volumes: ['d:/data']":      "compose.yaml:4: service web: d:/data: the name of a volume",
		"working_dir: app":          "compose.yaml:4: service web: The value of workdir is not valid",
		"user: a b":                 "compose.yaml:4: service web: The value of user is not valid",
		"deploy: {no: 1}":           "service web, deploy: additional properties 'no' not allowed",
		"mem_limit: much":           "service web, mem_limit: invalid size: 'much'",
		"build: {context: }":        "service web, build.context: must be a string",
		"healthcheck: {test: true}": "service web, healthcheck.test: must be a string",
		"labels:\u00a0a":            "line 4 of compose.yaml has U+00A0 (no-break space)",
		"mem_limit: $SIZE":          "neither .env nor the shell gives a value to SIZE",
		"command: 'echo ${'":        "compose.yaml:4: service web, command",
	} {
		_, err := read(t, "services:\n  web:\n    image: x\n    "+service+"\n")
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", service, err, want)
		}
	}
}

func TestAProviderIsLeftOut(t *testing.T) {
	app, err := read(t, "services:\n  web: {image: x, depends_on: [db]}\n  db:\n    provider: {type: cloud}\n")
	if err != nil {
		t.Fatal(err)
	}

	wantKeys(t, app, "Web", "start-after")
	if len(app.Services) != 1 || !strings.Contains(report(app), "compose.yaml:4: provider: the service is left out") {
		t.Errorf("%v\n%s", app.Services, report(app))
	}
}

func TestWhatChangesNothingIsNoFinding(t *testing.T) {
	app, err := read(t,
		`services: {web: {image: x, restart: "no", healthcheck: {disable: true}, volumes: [], init: true,
  deploy: {mode: replicated, endpoint_mode: vip}, network_mode: bridge, x-own: 1}}`)
	if err != nil || report(app) != "" {
		t.Error(err, app)
	}
}

func TestADependencyWithoutAnInstance(t *testing.T) {
	app, err := read(t,
		"services: {db: {image: x, scale: 0}, mq: {image: x, profiles: [a]}, web: {image: x, depends_on: [db, mq]}}")
	if err != nil {
		t.Fatal(err)
	}

	if !strings.Contains(app.text("graph/main.graph"), "imports: Db.ip (optional), Mq.ip;") ||
		!strings.Contains(app.text("instances/main.instances"), "instance of MqMachine") {
		t.Errorf("web must not wait for db, and must get mq: %v", app.Files)
	}
}

// Paths start at the folder of their file, not at the current one.
func TestFilesOfVariablesAreBesideTheirComposeFile(t *testing.T) {
	app, err := project(t, map[string]string{
		"compose.yaml":     "include: [sub/compose.yaml]\nservices: {api: {extends: {file: sub/base.yaml, service: base}}}",
		"sub/compose.yaml": "services: {cache: {image: x, env_file: cache.env, label_file: missing}}",
		"sub/base.yaml":    "services: {base: {image: x, env_file: ../../base.env}}",
	}, Source{})
	if err != nil {
		t.Fatal(err)
	}

	wantKeys(t, app, "Cache", "env-files = sub/cache.env")
	wantKeys(t, app, "Api", "env-files = ../base.env")
}

func TestSeveralFilesAndAPipe(t *testing.T) {
	t.Chdir(write(t, map[string]string{"more.yaml": "services: {web: {image: b, scale: $N}}", ".env": "N=2"}, nil))

	piped := strings.NewReader("name: piped\nservices: {web: {image: a, command: run, volumes: ['./a:/a']}}")
	app, err := ReadFrom(t.Context(), Source{Files: []string{"-", "more.yaml"}, Stdin: piped}, "")
	if err != nil || app.Name != "piped" || app.Services[0].Copies != 2 {
		t.Fatal(err, app)
	}

	wantKeys(t, app, "Web", "image = b\ncommand = run\nvolumes = ./a:/a")
}

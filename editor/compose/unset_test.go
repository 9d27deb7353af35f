package compose

import (
	"slices"
	"strings"
	"testing"
)

func TestEveryVariableNameReachesTheProgram(t *testing.T) {
	app := folder(t, map[string]string{"compose.yaml": `
services:
  db: {image: x, command: ["--x", "a\nb"], environment: {discovery.type: single-node}}
  web:
    image: x
    command: serve
    healthcheck: {test: [CMD, ping]}
    environment: {a-b: "it's", db.host: db, db.password: hunter2, from.host: , log: debug, 1st: ""}
`})
	env := `env '1st=' 'a-b=it'\''s' 'db.host='"${Db_0_ip:-}" 'db.password='"${DB_PASSWORD:-}" ` +
		`${FROM_HOST+'from.host='"$FROM_HOST"} 'log=debug' `
	for file, wants := range map[string][]string{
		"graph/Web/scripts/run.sh":    {"exec " + env + "'serve'\n"},
		"graph/Web/scripts/health.sh": {"$each " + env + "'ping'"},
		"graph/Db/scripts/run.sh":     {"exec env 'discovery.type=single-node' PROGRAM '--x' 'a\n\t# b'\n"},
	} {
		for _, want := range wants {
			if !strings.Contains(app.text(file), want) {
				t.Errorf("%s has no %s:\n%s", file, want, app.text(file))
			}
		}
	}
}

// Wherever a variable without a value is, the report or the error names it, and no placeholder is left.
func TestUnsetVariablesAreAskedFor(t *testing.T) {
	isSign := func(r rune) bool { return r >= firstSign }
	for keys, converted := range map[string]bool{
		`volumes: ["${V}/web:/config"]`:                         true,
		`volumes: ["$V:/config:ro"], ports: ["${P}:80"]`:        true,
		`volumes: ["${V:?set it}/web:/config"]`:                 true,
		`volumes: ["./${V}:/config"]`:                           true,
		`volumes: ["data:${V}"]`:                                true,
		`volumes: ["data${V}:/data"]`:                           true,
		`volumes: ["${V}"]`:                                     true,
		`volumes: [{type: bind, source: "${V}", target: /x}]`:   true,
		`volumes: [{type: volume, source: "${V}", target: /x}]`: true,
		`environment: ["${V}=1"]`:                               true,
		`env_file: "${V}/a.env"`:                                true,
		`working_dir: "${V}"`:                                   true,
		`container_name: "${V}-web"`:                            true,
		`hostname: "${V}"`:                                      true,
		`dns: "${V}"`:                                           true,
		`extra_hosts: ["a:${V}"]`:                               true,
		`tmpfs: "${V}/tmp"`:                                     true,
		`devices: ["${V}:/dev/x"]`:                              true,
		`expose: ["${V}"]`:                                      true,
		`restart: "${V}"`:                                       true,
		`stop_signal: "${V}"`:                                   true,
		`profiles: ["${V}"]`:                                    true,
		`networks: {default: {aliases: ["${V}"]}}`:              true,
		`ports: ["${V}:80"]`:                                    true,
		`image: "${V}/web:1"`:                                   true,
		`image: "web:${V}", build: .`:                           true,
		`networks: ["${V}"]`:                                    false,
		`depends_on: ["${V}"]`:                                  false,
		`mem_limit: "${V}"`:                                     false,
		`ports: ["80:${V}"]`:                                    false,
	} {
		if !strings.HasPrefix(keys, "image") {
			keys = "image: x, " + keys
		}
		app, err := read(t, "services: {web: {command: run, "+keys+"}}\nvolumes: {data: {}}")
		if err != nil {
			if converted || !strings.Contains(err.Error(), "no value to V") || strings.ContainsFunc(err.Error(), isSign) {
				t.Errorf("%s: %v", keys, err)
			}
			continue
		}
		if !slices.ContainsFunc(app.Notes, func(n Note) bool {
			return n.Fate != Kept && (strings.Contains(n.Key+n.Text, "${V}") || strings.HasPrefix(n.Text, "V has no"))
		}) {
			t.Errorf("%s: %v", keys, app.Notes)
		}
		for _, f := range app.Files {
			if strings.ContainsFunc(f.Text, isSign) || f.Name != "README.md" && strings.Contains(f.Text, "${V}") {
				t.Errorf("%s: %s has a placeholder:\n%s", keys, f.Name, f.Text)
			}
		}
	}
}

func TestPathsOfVolumesFromVariables(t *testing.T) {
	app := folder(t, map[string]string{
		".env":         "DATA=./disk1a2b",
		"compose.yaml": `services: {web: {image: x, volumes: ["${DATA}/db:/db", "${PWD}/compose.yaml:/etc/x"]}}`,
	})
	if !app.tells(Note{"web", Changed, "volumes", "/db is kept"}) ||
		!app.tells(Note{"web", ToDo, "volumes", "/etc/x is compose.yaml: copy it"}) {
		t.Error(app.Notes)
	}
}

// A variable that is only named is not set in the program. One whose value is a variable without a value is empty.
func TestNullIsNotEmpty(t *testing.T) {
	app := folder(t, map[string]string{
		"compose.yaml": `services: {web: {image: x, entrypoint: run, environment: {A_NULL: , a.b: , SAME: "${SAME}"}}}`,
	})
	environment, start := app.text("graph/Web/scripts/environment.sh"), app.text("graph/Web/scripts/run.sh")
	if strings.Contains(environment, "A_NULL") || !strings.Contains(environment, `export SAME="${SAME:-}"`) ||
		!strings.Contains(start, `exec env ${A_B+'a.b='"$A_B"} 'run'`) {
		t.Errorf("got\n%s\n%s", environment, start)
	}
	for _, want := range []Note{
		{"web", Kept, "environment", "A_NULL has no value here, so it is not set"},
		{"web", Kept, "environment", "a.b has no value here, so it is not set"},
		{"web", Changed, "environment", "SAME has no value here, so it is empty"},
	} {
		if !app.tells(want) {
			t.Errorf("the report has no %v: %v", want, app.Notes)
		}
	}
}

package compose

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/properties"
)

// Names and values reach the recipe as they are, and check has no doubt about them.
func TestTextStaysText(t *testing.T) {
	for _, text := range []string{
		"it's", `"a b"`, "a\nimage", "a\r\nb\n", " a ", " ", "\ta\t",
		`a\`, `a\ `, `a\n`, `\u0041`, "#a", "!a", "a: b, c;", "a // b",
		"$$a `b` $$(c)", "a\x1b[31m\a\fb", "é 👩\u200d💻", "“a”\u00a0–", "a\u2028b\u0085c", `["a"]`,
	} {
		name := "N" + strings.NewReplacer("$", "", "\u2028", "", "\u0085", "").Replace(text) + "N"
		app, err := read(t, fmt.Sprintf(`configs: {c: {content: %[1]q}}
services:
  web: {image: x, command: [%[1]q], environment: {A: %[1]q, %[2]q: v}, labels: {a: %[1]q}, build: {args: {A: %[1]q}}, configs: [c]}
`, text, name))
		if err != nil {
			t.Fatalf("%q: %v", text, err)
		}

		values := specOf(app, "Web").Values
		for key, want := range map[string]string{
			"image":       "x",
			"env.A":       text,
			"env." + name: "v",
			"label.a":     text,
			"build.arg.A": text,
			"file./c":     "text:" + text,
		} {
			if values[key] != want {
				t.Errorf("%q is %q, want %q", key, values[key], want)
			}
		}

		if words, _ := image.Array(values["command"]); !slices.Equal(words, []string{text}) {
			t.Errorf("the command is %q, want %q", words, text)
		}

		if found := findings(app); len(found) > 0 {
			t.Errorf("%q: %v", text, found[0])
		}
	}
}

func specOf(app *Application, component string) *image.Spec {
	name := "graph/" + component + "/recipe.properties"
	return image.SpecOf(name, properties.Schema{Keys: image.Keys()}.Read(name, properties.Parse(app.text(name))))
}

// Wherever a variable without a value is, the report or the error names it, and no mark of the reader is left.
func TestUnsetVariablesAreNamed(t *testing.T) {
	for converted, list := range map[bool][]string{
		true: {
			`volumes: ["${V}/web:/a"]`, `volumes: ["$V:/a:ro"]`,
			`volumes: ["${V:?set it}/web:/a"]`, `volumes: ["./${V}:/a"]`,
			`volumes: ["data:${V}"]`, `volumes: ["data${V}:/a"]`,
			`volumes: ["${V}"]`, `volumes: [{type: bind, source: $V, target: /a}]`,
			`environment: ["${V}=1"]`, `env_file: $V/a.env`, `working_dir: $V`,
			`container_name: $V-web`, `hostname: $V`, `dns: $V`,
			`extra_hosts: ["a:$V"]`, `tmpfs: $V/tmp`, `devices: ["$V:/dev/x"]`,
			`expose: [$V]`, `restart: $V`, `stop_signal: $V`,
			`profiles: [$V]`, `networks: {default: {aliases: [$V]}}`,
			`ports: ["$V:80"]`, `ports: ["80:$V"]`, `image: "$V/web:$V"`,
		},
		false: {
			`networks: [$V]`, `depends_on: [$V]`, `mem_limit: $V`, `volumes: [{type: volume, source: $V, target: /a}]`,
		},
	} {
		for _, keys := range list {
			app, err := read(t, "services: {web: {build: ., "+keys+"}}\nvolumes: {data: {}}")
			want := "gives a value to V"
			got := fmt.Sprint(err)
			if converted {
				want = `: V;|V is required`
				got = fmt.Sprint(app)
			}

			if !regexp.MustCompile(want).MatchString(got) || strings.Contains(got, "\x00") {
				t.Errorf("%s: want %q in %q, %v", keys, want, got, err)
			}
		}
	}
}

// A value of .env is not copied. Where the structure needs it, a finding says so.
func TestValuesOfDotenvStayOutOfTheModel(t *testing.T) {
	for copied, list := range map[bool][]string{
		false: {
			`environment: [S, "URL=db://a:${S}@db"]`, `env_file: .env`,
			`command: a $S`, `entrypoint: [a, $S]`, `user: $S`,
			`healthcheck: {test: a $S}`, `healthcheck: {test: [CMD, $S]}`, `labels: [a=$S]`, `annotations: {a: $S}`,
			`build: {context: "https://a:$S@example.org/a.git", args: [S, A=$S]}`, `logging: {options: {token: $S}}`,
		},
		true: {
			`environment: [$PAIR]`, `labels: [$PAIR]`, `extra_hosts: ["a:$S"]`, `build: {dockerfile_inline: FROM $S}`,
		},
	} {
		for _, keys := range list {
			app, err := project(t, map[string]string{
				"compose.yaml": "services: {web: {image: x, " + keys + "}}", ".env": "S=hunter2\nPAIR=A=hunter2\n",
			}, Source{})
			if err != nil {
				t.Fatal(err)
			}

			all := fmt.Sprint(app)
			if copied != strings.Contains(all, "hunter2") ||
				copied != strings.Contains(report(app), resolvedNowNote.String()) ||
				strings.Contains(all, `\=hunter2`) {
				t.Errorf("%s: %s", keys, all)
			}
		}
	}
}

func TestAFolderNamedDotenvIsSkipped(t *testing.T) {
	if _, err := project(t, map[string]string{
		"compose.yaml":    "services: {web: {image: x}}",
		".env/bin/python": "",
	}, Source{}); err != nil {
		t.Error(err)
	}
}

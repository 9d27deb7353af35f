package compose

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/properties"
)

// Names and values reach the recipe as they are, and check has no doubt about them.
func TestTextStaysText(t *testing.T) {
	for _, text := range []string{
		"it's", `"a b"`, "a\nimage", "a\r\nb\n", " a ", " ", "\ta\t", `a\`, `a\ `, `a\n`, `\u0041`, "#a", "!a", "a: b, c;", "a // b",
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
			"image": "x", "env.A": text, "env." + name: "v", "label.a": text, "build.arg.A": text, "file./c": "text:" + text,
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

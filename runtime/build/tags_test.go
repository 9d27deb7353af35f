package build

import (
	"fmt"
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/plugin/program"
)

// environOf returns the variables that a program gets on an instance whose ip is 10.0.0.2.
func environOf(p program.Program) map[string]string {
	instance := func(name string) (string, bool) { return "10.0.0.2", name == "ip" }

	values := map[string]string{}
	for _, variable := range p.Environ(nil, "", instance) {
		name, value, _ := strings.Cut(variable, "=")
		values[name] = value
	}

	return values
}

func TestOnlyTagsOfTheRecipeAreFilledIn(t *testing.T) {
	recipe := `image = a
env-files = .env, raw:raw.env
env-pass = PASSED
env-literal = COMPOSE
env.OWN = {{ip}} {{ ip }} {{{ip}}} {{unknown}}
env.COMPOSE = {{ip}}
env.MIXED = ${GREETING} from {{ip}} $PASSED
env.DEFAULT = ${UNSET:-{{ip}}}
env.OVERRIDDEN = ${PASSED:-{{ip}}}
`
	f := newFixture(t, texts{"web": recipe}, texts{
		".env":    "GREETING=\"Hello {{name}} {{ip}}\"\nDERIVED=\"{{ip}} ${OWN}\"\n",
		"raw.env": "RAW={{ip}}\n",
	})
	f.shell["PASSED"] = "{{ip}}"

	p, _ := f.program()
	got := environOf(p)

	const own = "10.0.0.2 10.0.0.2 {10.0.0.2} {{unknown}}"
	for name, want := range (texts{
		"OWN":        own,
		"DEFAULT":    "10.0.0.2",
		"OVERRIDDEN": "{{ip}}",
		"COMPOSE":    "{{ip}}",
		"PASSED":     "{{ip}}",
		"RAW":        "{{ip}}",
		"GREETING":   "Hello {{name}} {{ip}}",
		"MIXED":      "Hello {{name}} {{ip}} from 10.0.0.2 {{ip}}",
		"DERIVED":    "{{ip}} " + own,
	}) {
		same(t, name, got[name], want)
	}
}

func TestTagsInTheImageAreText(t *testing.T) {
	c := component{env: map[string]string{"OWN": "{{ip}}"}}
	c.imageConfig.Env = []string{"OF_IMAGE={{ip}}", "OWN={{ip}}"}

	var p program.Program
	c.addEnv(&p)

	got := environOf(p)
	same(t, "of the image", got["OF_IMAGE"], "{{ip}}")
	same(t, "of the recipe", got["OWN"], "10.0.0.2")
}

func BenchmarkListOfALongDotenv(b *testing.B) {
	c := component{programExternalValues: map[string]string{}}
	for i := range 5000 {
		c.programExternalValues[fmt.Sprint("NAME_", i)] = fmt.Sprint("value ", i)
	}

	for b.Loop() {
		secrets := c.externalSecrets()
		for name, value := range c.programExternalValues {
			isSecret(name, value, secrets)
		}
	}
}

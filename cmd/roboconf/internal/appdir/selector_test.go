package appdir

import (
	"testing"
)

func TestAdvisedCommands(t *testing.T) {
	t.Chdir(t.TempDir())

	here := SelectorOf(".", "")
	there := SelectorOf("my $(shop)", "prod")
	for got, want := range map[string]string{
		here.Apply():                      "roboconf up",
		here.CommandWith("logs", "/db"):   "roboconf logs /db",
		there.Apply("--apply", "12"):      "roboconf push --to prod --apply 12 'my $(shop)'",
		there.Command("down"):             "roboconf down 'my $(shop)' --at prod",
		there.Complete("roboconf do x"):   "roboconf do --site 'my $(shop)' --at prod x",
		SelectorOf("-x", "").Command("a"): "roboconf a ./-x",
	} {
		if got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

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
		there.Apply("--apply", "12"):      "roboconf deploy -e prod --apply 12 'my $(shop)'",
		there.Command("down"):             "roboconf down 'my $(shop)' -e prod",
		there.Complete("roboconf do x"):   "roboconf do -C 'my $(shop)' -e prod x",
		SelectorOf("-x", "").Command("a"): "roboconf a ./-x",
	} {
		if got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestAdviceForTheLabOverridesTheDefaultEnvironment(t *testing.T) {
	t.Setenv(EnvironmentVariable, "prod")

	for got, want := range map[string]string{
		Selector{}.CommandWith("restart", "web"):        "roboconf restart -e local web",
		Selector{}.Apply():                              "roboconf up",
		Selector{}.Removal():                            "roboconf down",
		Selector{Environment: "test"}.Command("status"): "roboconf status -e test",
	} {
		if got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

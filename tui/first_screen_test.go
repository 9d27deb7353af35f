package tui_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/testing/golden"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/tui"
	"github.com/roboconf/workbench/tui/settings"
)

// openWithDefaults opens a folder on its diagram, as the program does. change may adapt the configuration.
func openWithDefaults(t testing.TB, dir string, size [2]int, change func(*tui.Config)) *driver {
	t.Helper()

	group := &workspace.Group{}
	ws, err := group.Add(dir)
	if err != nil {
		t.Fatal(err)
	}

	cfg := tui.Config{
		Workspace:   ws,
		Group:       group,
		Seed:        1,
		Getenv:      getenv(),
		Preferences: map[string]string{settings.OpenName: ""},
	}
	if change != nil {
		change(&cfg)
	}

	p := &driver{t: t, dir: dir, ws: ws}
	p.Driver = drive(t, size[0], size[1], cfg, &p.m)
	return p
}

// withTour makes the user one who has not taken the tour.
func withTour(t *testing.T) func(*tui.Config) {
	return func(cfg *tui.Config) {
		cfg.Tour = &tui.Tour{Open: func() (string, error) { return lamp(t), nil }, Take: func() error { return nil }}
	}
}

// A sample opens on its diagram, and says how to run it, get help, quit and take the tour.
func TestFirstScreen(t *testing.T) {
	for _, size := range [][2]int{{80, 24}, {160, 50}} {
		p := openWithDefaults(t, lamp(t), size, withTour(t))

		p.See("haproxy", "tomcat", "mysql", "F5 simulate or run", "^N tour", "? help", "q quit")
		p.Miss("installer")
		golden.Equal(t, fmt.Sprintf("screens/first-%dx%d.txt", size[0], size[1]), []byte(p.Screen()))
	}
}

func TestFirstScreenInFrenchHasTheSameKeys(t *testing.T) {
	p := openWithDefaults(t, lamp(t), [2]int{80, 24}, func(cfg *tui.Config) {
		withTour(t)(cfg)
		cfg.Language = diag.French
	})

	p.See("Concevoir ▸ Simuler ▸ Conteneurs ▸ Déployer", "F5 lancer", "^N visite", "? aide", "q quitter")
}

// The keys that the first screen shows do what it says, and change no file.
func TestFirstKeysDoNotDamageTheSample(t *testing.T) {
	p := openWithDefaults(t, lamp(t), [2]int{80, 24}, nil)

	p.Keys("2")
	p.See("[2 Run]")
	p.Keys("1")
	p.See("[1 Design]")
	p.Keys("?")
	p.See("Help")
	p.Keys("esc", "q")

	if !p.Ended {
		t.Errorf("q does not quit:\n%s", p.Screen())
	}
	if dirty := p.ws.Snapshot().Dirty; len(dirty) > 0 {
		t.Errorf("the keys were typed into %v", dirty)
	}
}

// In the text, a digit or a letter is typed, so the screen shows the keys that work there.
func TestTextShowsItsOwnKeys(t *testing.T) {
	p := openWithDefaults(t, lamp(t), [2]int{80, 24}, nil)
	p.Miss("^K [1 Design]")

	p.Keys("ctrl+t")
	p.See("^K [1 Design]", "^T diagram", "F1 help", "^Q quit")
	p.Miss("? help", "q quit")

	p.Keys("ctrl+t")
	p.See("? help")
}

// The guide leads from the design over a simulation to the lab, and from there to an environment.
func TestGuideLeadsFromDesignToDeployment(t *testing.T) {
	p := sitInLab(t, 80, 24)
	p.Keys("ctrl+k", "1")
	p.See("Design ▸ Simulate ▸ Containers ▸ Deploy", "F5 simulate or run")

	p.Keys("f5", "s")
	p.WaitRest()
	p.See("SIM", "F5 run in containers", "Shift+F5 stop")

	p.Keys("f5")
	p.See("Simulate it again from the start")
	p.Keys("enter") // the lab is selected
	p.Keys("y")
	p.See("3 deploy to a server")
	p.Miss("SIM")

	p.Keys("3")
	p.See("[3 Deploy]")
}

func TestGuideNamesWhatBlocksTheNextStep(t *testing.T) {
	p := openWithDefaults(t, lamp(t), [2]int{80, 24}, nil)

	p.write(mainGraph, p.read(mainGraph)+"}\n")

	p.See("F8 show the problem")
	p.Miss("F5 simulate or run")
}

func TestGuideCanBeTurnedOff(t *testing.T) {
	p := openWithDefaults(t, lamp(t), [2]int{160, 50}, func(cfg *tui.Config) {
		cfg.Preferences[settings.GuideName] = "off"
	})

	p.Miss("Simulate ▸")
	p.See("F5 run")
}

// W works in the list of services too, because the diagram beside it names that key.
func TestWeakPointsOpenFromEveryList(t *testing.T) {
	p := openWithDefaults(t, lamp(t), [2]int{80, 24}, nil)
	p.Keys("f5")
	p.WaitRest()

	p.Keys("ctrl+k", "i", "W")
	p.See("the whole server")

	p.Keys("esc")
	p.See("haproxy", "t stop")
}

// The tour has its own application, and returns to the user's.
func TestTourReturnsToTheProject(t *testing.T) {
	dir := t.TempDir()
	copySample(t, "hello", dir)
	p := openWithDefaults(t, dir, [2]int{80, 24}, withTour(t))
	p.Miss("tomcat")

	p.Keys("ctrl+n")
	p.See("Tour, step 1", "tomcat")

	p.Keys("ctrl+k", "0")
	p.Miss("tomcat", "^N tour")
	p.See("F5 simulate or run")
}

// In a lab, the explanation of an outage names the fault that the user has injected, and one key ends it.
func TestWhyOffersToEndAnInjectedFault(t *testing.T) {
	p := sitInLab(t, 80, 24)
	p.Keys("ctrl+k", "1", "f5", "l")
	p.choose("/back/mysql")
	p.Keys("!", "k")
	p.lab.Advance(time.Minute)
	p.hear()

	p.Keys("s")
	p.See("its machine does not answer")

	p.Keys("w")
	p.See("Injected faults that are still active", "crash /back", "d ends these faults")

	p.Keys("d")
	p.hear()
	p.Miss("1 fault")
}

// Esc returns from the logs of a service to the diagram, and says nothing if there is nothing to close.
func TestEscapeReturnsToTheDiagram(t *testing.T) {
	p := sitInLab(t, 80, 24)
	p.Keys("ctrl+k", "1", "f5", "l", "tab", "o")
	p.See("Logs of")

	p.Keys("esc", "esc")
	p.See("t stop", "q quit")
	p.Miss("everything is shown")
}

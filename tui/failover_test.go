package tui_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/roboconf/workbench/catalogue/scaffold"
	"github.com/roboconf/workbench/internal/testing/manualtest"
)

// sitAtTutorial opens the project of the tutorial after roboconf init.
func sitAtTutorial(t *testing.T) *driver {
	dir := t.TempDir()
	for name, text := range manualtest.TutorialFiles(t) {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}

	plan, err := scaffold.PlanInit(t.Context(), dir, scaffold.InitOptions{})
	if err == nil {
		err = plan.Apply(t.Context())
	}
	if err != nil {
		t.Fatal(err)
	}

	return sitAt(t, filepath.Join(dir, "roboconf"), 80, 24)
}

func TestFewKeysLeadToADesignThatSurvivesAMachine(t *testing.T) {
	const maxKeys = 20

	p := sitAtTutorial(t)
	p.Keys("ctrl+k", "t") // the program opens on the diagram

	count := 0
	press := func(keys ...string) {
		count += len(keys)
		p.Keys(keys...)
	}

	press("W", "down", "down", "F")
	p.See("machine /web, 1 of 2  unnoticed")

	press("home", "down", "down", "down", "F")
	p.See("machine postgresql (primary)  down for about 25 s", "data on the standbys")

	press("f5", "s")
	p.WaitRest()

	press("W", "home", "down", "down", "down", "p")
	p.WaitRest()
	p.See("played: without /postgresql, down for about 25 s")

	if count > maxKeys {
		t.Errorf("that has taken %d keys", count)
	}
}

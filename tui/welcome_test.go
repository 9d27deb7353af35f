package tui_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/roboconf/workbench/tui"
)

// visitor is a driver at the welcome screen, whose new applications are copies of a sample.
func visitor(t *testing.T, w, h int, recent ...tui.Recent) (p *driver, remembered *[]string) {
	p = &driver{t: t, dir: t.TempDir()}
	remembered = &[]string{}
	cfg := tui.Config{
		Getenv: getenv("HOME=" + p.dir), Recent: func() []tui.Recent { return recent },
		Remember: func(dir string) error {
			*remembered = append(*remembered, dir)
			return nil
		},
		Create: func(dir string) error {
			if _, err := os.Stat(dir); err == nil {
				return errors.New("it already exists; choose another name")
			}
			copySample(t, "hello", dir)
			return nil
		},
	}

	for i := range 30 {
		name := fmt.Sprintf("sample%02d", i)
		open := func() (string, error) { return "", errors.New("no disk") }
		cfg.Samples = append(cfg.Samples, tui.Sample{Name: name, Open: open})
	}

	p.Driver = drive(t, w, h, cfg, &p.m)
	return p, remembered
}

func TestWelcomeScrolls(t *testing.T) {
	for _, size := range [][2]int{{60, 15}, {80, 24}} {
		p, _ := visitor(t, size[0], size[1])
		for i := range 30 {
			p.See(fmt.Sprintf("sample%02d", i), "Enter Open", "q Quit")
			p.Keys("down")
		}

		p.Miss("sample00")
		p.ClickOn("sample27")
		p.See("open the sample sample27: no disk", "sample27  ")
		p.Wheel(5, 8, -10)
		p.See("Samples:", "sample00")
	}
}

func TestWelcomeCreatesAnApplication(t *testing.T) {
	p, remembered := visitor(t, 80, 24)
	p.Keys("n")
	p.Type("~\n")
	p.See("it already exists")
	p.Keys("n")
	p.Type("~/shop\n")
	p.See("main.graph", "created /")
	if want := []string{filepath.Join(p.dir, "shop")}; !slices.Equal(*remembered, want) {
		t.Errorf("remembered %q, want %q", *remembered, want)
	}
}

// A folder that does not exist is created only after a question, on the first screen and later.
func TestOpeningANewNameOffersToCreateIt(t *testing.T) {
	p, _ := visitor(t, 80, 24)
	p.Keys("o")
	p.Type("~/shop\n")
	p.See("Create an application there?")
	p.Miss("stat ")
	p.Keys("n")
	if _, err := os.Stat(filepath.Join(p.dir, "shop")); err == nil {
		t.Fatal("it was created after no")
	}

	p.Keys("o")
	p.Type("~/shop\n\n")
	p.See("main.graph")
	p.Keys("ctrl+k", "o")
	p.Type("~/other\n")
	p.See("Create an application there?")
}

func TestWelcomeListsRecentAndRunningApplications(t *testing.T) {
	p, _ := visitor(t, 80, 24,
		tui.Recent{Dir: "/srv/shop", Running: []string{"", "staging"}},
		tui.Recent{Dir: "/srv/old", Unknown: []string{""}}, tui.Recent{Dir: lamp(t)})
	p.See("Your applications", "running: lab, staging  /srv/shop", "deployed, state unknown: lab  /srv/old", "sample00")
	p.Keys("down", "down", "enter")
	p.See("Lamp", "main.graph")
}

package tui_test

import (
	"os"
	"strings"
	"testing"
	"time"
)

func sitAtWeakShop(t *testing.T) *driver {
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("../simulator/weak/testdata/shop")); err != nil {
		t.Fatal(err)
	}

	p := sitAt(t, dir, 80, 24)
	p.Keys("ctrl+k", "t", "W", "home", "down", "down")
	return p
}

func TestWeakPointIsFixedByOneKey(t *testing.T) {
	p := sitAtWeakShop(t)
	before := p.read("instances/main.instances")
	p.See("Weak points 9", "F: run a second replica of web", "machine /web: down until you act -> unnoticed")
	p.Keys("F")
	p.See("Weak points 7", "process web, 1 of 2")
	p.Keys("ctrl+k", "u")
	if p.read("instances/main.instances") != before {
		t.Error("the fix is not undone")
	}

	p.Keys("esc")
	p.ClickOn("worker")
	p.Keys("f4")
	p.See("If it crashed, it would stay down", "F: restart")
	p.Keys("F")
	if !strings.Contains(p.read("graph/Worker/recipe.properties"), "restart = on-failure") {
		t.Error(p.Screen())
	}
}

func TestWeakPointsAreNeverStale(t *testing.T) {
	p := sitAtWeakShop(t)
	p.Keys("ctrl+k", "e")
	p.See("Weak points 9")
	p.Type("}")
	p.Miss("Weak points 9")
	p.Advance(time.Second)
	p.Miss("Weak points 9")
	p.Keys("ctrl+z")
	p.Advance(time.Second)
	p.See("Weak points 9")
}

func TestWeakPointIsPlayedInTheSimulation(t *testing.T) {
	p := sitAtWeakShop(t)
	p.Keys("f5", "s")
	p.WaitRest()
	p.Keys("ctrl+k", "t", "W", "home", "down", "p")
	p.WaitRest()
	p.See("played: down until you act")
	if w := p.worlds[0]; len(w.Faults()) > 0 || w.Working("Balancer") != 1 {
		t.Error("the fault has not ended")
	}
}

func TestEmptyVolumeNeedsConsent(t *testing.T) {
	p := sitAtWeakShop(t)
	has := func() bool { return strings.Contains(p.read("instances/main.instances"), "machine.volumes") }
	p.Keys("down", "down", "down", "F")
	p.See("Change the application?", "starts empty")
	if has() {
		t.Error("one key has hidden the data")
	}

	p.Keys("y")
	if !has() {
		t.Error(p.Screen())
	}
}

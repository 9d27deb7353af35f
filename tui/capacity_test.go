package tui_test

import (
	"os"
	"testing"
)

const shopMeasurement = `{"version": 1, "date": "2027-01-09T12:00:00Z", "requests": ["GET /"], "rate": 50, "hostCores": 8,
	"services": {"balancer": {"cpuMs": 0.1}, "web": {"cpuMs": 5, "ceiling": 50}, "db": {"cpuMs": 2}}}`

func sitAtMeasuredShop(t *testing.T, w, h int) *driver {
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("../simulator/weak/testdata/shop")); err != nil {
		t.Fatal(err)
	}

	if err := os.Mkdir(dir+"/.roboconf", 0o755); err != nil {
		t.Fatal(err)
	}

	if err := os.WriteFile(dir+"/.roboconf/capacity.json", []byte(shopMeasurement), 0o644); err != nil {
		t.Fatal(err)
	}

	p := sitAt(t, dir, w, h)
	p.Keys("ctrl+k", "t")

	return p
}

func TestDiagramShowsTheCapacity(t *testing.T) {
	p := sitAtMeasuredShop(t, 160, 50)
	p.See("! 50/s?", "500/s?", "not measured")

	p.Keys("C")
	p.See("Capacity of shop in the lab", "First bottleneck: web, which has too few workers", "Not measured: worker.")

	p.Keys("r", "1", "0", "0", "enter")
	p.See("It cannot serve 100 requests a second.", "web needs 2 replicas, or more workers or threads")

	p.Keys("esc")
	p.See("! 200% busy?", "20% busy?")
}

func TestCapacityNamesTheNextStep(t *testing.T) {
	p := sitAtWeakShop(t)

	p.Keys("C")
	p.See("Highest rate: unknown.", "Start the lab, then press L.")

	p.Keys("esc", "L")
	p.See("a load test needs the lab; F5 starts it")
}

func TestPaletteFindsTheCapacity(t *testing.T) {
	for _, word := range []string{"requests", "load", "capacity"} {
		p := sit(t, "lamp", 120, 40)
		p.Keys("ctrl+p")
		p.Type(word)
		p.See("Load test: measure the capacity")
	}
}

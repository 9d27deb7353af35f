package tui_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestPaletteLeadsFromCostToThePrice(t *testing.T) {
	for language, words := range map[string]map[string]string{
		"LANG=en_GB.UTF-8": {
			"cost": "Price of this design", "price": "Price of this design", "budget": "Price of this design",
			"compare": "Compare two designs", "side by side": "Compare two designs",
		},
		"LANG=fr_FR.UTF-8": {"coût": "Prix de l'", "prix": "Prix de l'", "cost": "Prix de l'"},
	} {
		p := sit(t, "hello", 80, 24, language)
		for word, want := range words {
			p.Keys("ctrl+p")
			p.Type(word)
			if first := strings.Split(p.Screen(), "\n")[4]; !strings.Contains(first, want) {
				t.Errorf("%q finds %s, want %s", word, first, want)
			}
			p.Keys("esc")
		}
	}

	p := sit(t, "lamp", 80, 24)
	p.Keys("ctrl+p")
	p.Type("cost\n")
	p.See("It has 4 machines.", "Its price is unknown.", "roboconf env add")
}

func TestWorkingFilesAreComparedWithAFolder(t *testing.T) {
	p := sitAtWeakShop(t)
	before := filepath.Join(t.TempDir(), "old shop")
	if err := os.CopyFS(before, os.DirFS(p.dir)); err != nil {
		t.Fatal(err)
	}

	p.Keys("F", "ctrl+p")
	p.Type("compare\n")
	p.Type("nowhere\n")
	p.See("The designs cannot be compared", "nowhere")

	p.Type("o" + before + "\n")
	p.See("Two designs", "B: the working files", "B is more resilient.", "B needs 1 more machine")
	p.Keys("pgdown")
	p.See("+ machine of web")

	p.Type("rmany\n")
	p.See("is not a number")
	p.Type("500\n")
	p.Keys("down", "down", "down")
	p.See("? Serves 500/s")

	p.Keys("esc")
	p.Miss("Two designs")
}

package model_test

import (
	"strings"
	"testing"

	"github.com/roboconf/workbench/model"
)

func TestTargetID(t *testing.T) {
	for text, want := range map[string]string{"shop-db": "shop-db", "c app-db": "c-app-db", "_my app.": "my-app"} {
		if got := model.TargetID(text); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}

	long := strings.Repeat("a", 70)
	seen := map[string]bool{}
	for _, text := range []string{"", ".", "café-db", "cafè-db", "店-db", "家-db", "é", long + "-db", long + "-web"} {
		id := model.TargetID(text)
		if !model.IsTargetID(id+"-12") || !model.IsTargetID(id) || seen[id] {
			t.Errorf("%q: got %q", text, id)
		}
		seen[id] = true
	}
}

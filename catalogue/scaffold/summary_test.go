package scaffold

import (
	"strings"
	"testing"

	"github.com/roboconf/workbench/editor/compose"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/model/diag"
)

func TestSummaryInFrench(t *testing.T) {
	app := &compose.Application{Language: "static pages, nginx", Services: []compose.Service{{Loads: "a.sql"}}}
	got := locale.In(diag.French, i18n.Join("\n", Summary(app)...))
	if !strings.Contains(got, "pages statiques, nginx") || !strings.Contains(got, "charger a.sql si") {
		t.Error(got)
	}
}

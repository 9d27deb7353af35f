package recorded

import (
	"testing"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/runtime/api"
)

// An earlier operation reads as it did when it was requested, in both languages.
func TestEarlierOperationsHaveTheWordsOfLiveOnes(t *testing.T) {
	for recorded, want := range map[string]string{
		"request DEPLOYED_STARTED of /vm/db": "start /vm/db",
		"request DEPLOYED_STOPPED of /vm/db": "stop /vm/db",
		"request NOT_DEPLOYED of /vm":        "undeploy /vm",
		"deploy and start ":                  "deploy all",
		"stop ":                              "stop all",
		"stop /vm":                           "stop all /vm",
		"undeploy ":                          "undeploy all",
		"rename /vm to box":                  "rename /vm as box",
		"execute grow":                       "execute grow",
	} {
		e, shown := Entry(api.Record{Kind: "operation", Text: i18n.Raw(recorded)})
		if !shown || e.Text != want || locale.In(diag.French, e.Words) == e.Text {
			t.Errorf("%q is %q, in French %q; want %q", recorded, e.Text, locale.In(diag.French, e.Words), want)
		}
	}
}

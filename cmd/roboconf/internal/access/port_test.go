package access

import (
	"fmt"
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/api"
)

func TestPublishedPorts(t *testing.T) {
	st := api.Status{Instances: []api.Instance{
		{Path: "/front", Machine: true, Published: "127.0.0.1:8000->80 127.0.0.1:8443->443"},
		{Path: "/front/proxy", ServiceName: "proxy", Replica: "/front/proxy"},
		{Path: "/back", Machine: true},
		{Path: "/back/web", ServiceName: "web", Replica: "/back/web"},
	}}

	for args, want := range map[string]string{
		"":          "[{proxy 80 127.0.0.1:8000} {proxy 443 127.0.0.1:8443}]",
		"proxy 443": "[{proxy 443 127.0.0.1:8443}]",
		"proxy 22":  "[]",
		"web":       "[]",
	} {
		if got, err := publishedPorts(st, strings.Fields(args)); err != nil || fmt.Sprint(got) != want {
			t.Errorf("port %s: got %v, %v; want %s", args, got, err, want)
		}
	}

	if _, err := publishedPorts(st, []string{"wbe"}); err == nil {
		t.Error("an unknown service is accepted")
	}
}

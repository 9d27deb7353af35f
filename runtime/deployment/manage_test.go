package deployment

import (
	"fmt"
	"slices"
	"testing"

	"github.com/roboconf/workbench/runtime/bus"
)

// While a broker starts, attempts to connect fail in turn for the same reasons, each from another port.
func TestUpTellsOutagesBriefly(t *testing.T) {
	t.Parallel()

	const reset = "log in at the broker: read tcp 10.0.0.1:%d->10.0.0.1:5672: connection reset by peer"
	outage := brokerOutage{}
	var told []string
	for _, st := range []bus.State{
		{Status: bus.Ready},
		{Status: bus.Failing, Reason: fmt.Sprintf(reset, 40001)},
		{Status: bus.Failing, Reason: "log in at the broker: EOF"},
		{Status: bus.Connecting},
		{Status: bus.Failing, Reason: fmt.Sprintf(reset, 40002)},
		{Status: bus.Ready, Reason: "log in at the broker: EOF"},
		{Status: bus.Ready},
		{Status: bus.Ready, Blocked: "low on memory"},
		{Status: bus.Ready},
	} {
		if news := outage.update(st); news != "" {
			told = append(told, news.String())
		}
	}

	want := []string{
		"the broker is unavailable: log in at the broker: read tcp 10.0.0.1:5672: connection reset by peer; retrying",
		"the broker is unavailable: log in at the broker: EOF; retrying",
		"connected to the broker again",
		"the broker is unavailable: low on memory; retrying",
		"connected to the broker again",
	}

	if !slices.Equal(told, want) {
		t.Errorf("%q, want %q", told, want)
	}
}

package agentd

import (
	"fmt"
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/plugin/process"
)

func TestLoadNeedsTwoSamplesOfOneProcess(t *testing.T) {
	before := usageSample{at: time.Unix(0, 0), byPath: map[string]process.Usage{
		"/a": {PID: 1, Time: time.Second}, "/b": {PID: 2},
	}}
	now := usageSample{at: time.Unix(2, 0), byPath: map[string]process.Usage{
		"/a": {PID: 1, Time: 4 * time.Second, Memory: 7}, "/b": {PID: 3}, "/c": {PID: 4},
	}}
	if got := fmt.Sprint(now.loadsSince(before)); got != "[{/a 1500 7}]" {
		t.Error(got)
	}
}

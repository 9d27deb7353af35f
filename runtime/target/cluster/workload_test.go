package cluster

import (
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/target"
)

func TestResourcesAsUsersWriteThem(t *testing.T) {
	for text, want := range map[string]int64{
		"512m": 512 << 20, "512Mi": 512 << 20, "512 MB": 512 << 20, "1.5g": 1536 << 20, "2GiB": 2 << 30,
		"512": 0, "-1g": 0, "g": 0, "NaN": 0, "1e30t": 0, "1,5g": 0,
	} {
		w, err := WorkloadOf(target.Spec{Properties: map[string]string{MemoryKey: text, CPUsKey: "0.25"}})
		if w.Memory != want || (want == 0) != (target.ClassOf(err) == target.Invalid) ||
			(err == nil && w.MilliCPU != 250) {
			t.Errorf("%q: %d bytes, %d thousandths, %v", text, w.Memory, w.MilliCPU, err)
		}
	}
}

// Everybody who may list pods or services reads the command.
func TestCommandHasNoSecretAndSurvivesKubernetes(t *testing.T) {
	w, err := WorkloadOf(target.Spec{
		UserData: "password = hunter2", Properties: map[string]string{VariablePrefix + "KEY": "hunter2"},
	})
	command := strings.Join(w.Command, " ")
	if err != nil || strings.Contains(command, "hunter2") || strings.Contains(command, "$$") {
		t.Errorf("%v, the command is %s", err, command)
	}
}

package compose

import (
	"strings"
	"testing"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/roboconf/workbench/editor/detect"
)

func TestAnAddedRedisAppendsToItsDump(t *testing.T) {
	c := &conversion{reader: &reader{}, project: &types.Project{Services: types.Services{}}}
	got := formatCommand(c.project.Services[c.addServer(detect.Redis, detect.Local{})].Command)
	if !strings.Contains(got, "ln dump.rdb appendonly.aof") || !strings.Contains(got, "redis-server --appendonly yes") {
		t.Errorf("its command is %q", got)
	}

	c.source.RedisDumpsOnly = true

	if got := c.project.Services[c.addServer(detect.Redis, detect.Local{})].Command; got != nil {
		t.Errorf("an earlier model gets %q", got)
	}
}

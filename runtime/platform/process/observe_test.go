package process

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/platform"
)

func TestFolderOfAMachineIsObserved(t *testing.T) {
	t.Parallel()

	p := newProvider(platform.Deployment{Domain: "d", Dir: t.TempDir()})
	st := manager.Status{Path: "/vm", Gen: 1}
	if Platform().Recognize(p.Deployment) {
		t.Error("an empty folder has processes")
	}

	dir := p.machineDir(p.Key("shop", st))
	if err := errors.Join(
		os.MkdirAll(dir, 0o700), os.WriteFile(filepath.Join(dir, runFile), []byte(`{"Pid": 4711}`), 0o600),
		os.WriteFile(filepath.Join(dir, "agent.log"), []byte("whole\nhalf"), 0o600),
	); err != nil {
		t.Fatal(err)
	}

	facts := p.Facts(t.Context(), "shop", []manager.Status{st})
	if facts["/vm"].Kind.String() != "process 4711" || !Platform().Recognize(p.Deployment) {
		t.Errorf("%+v", facts)
	}

	var got []api.AgentLine
	ctx, cancel := context.WithCancel(t.Context())
	cancel() // the old lines are read in any case
	p.FollowLog(ctx, "shop", st, func(lines ...api.AgentLine) { got = lines })
	if len(got) != 1 || got[0] != (api.AgentLine{Path: "/vm", Text: "whole"}) {
		t.Errorf("%+v", got)
	}
}

//go:build e2e && linux

package clustertest

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"testing"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/internal/testing/wait"
)

// smallBed starts a Swarm of one node without images.
func smallBed(t *testing.T) *Bed {
	b := new(Bed)
	small := clusterKind{script: swarmKind.script, nodes: 1}
	t.Cleanup(func() { must(t, b.Close()) })

	must(t, b.createFolder(small, ""))
	if err := b.boot(t.Context(), small); err != nil {
		t.Fatal(err, b.logTails())
	}

	return b
}

func TestNextBedRemovesOnlyAKilledOne(t *testing.T) {
	e2e.Swarm.Require(t)
	if os.Getenv("HOLD_BED") != "" {
		fmt.Println(smallBed(t).Dir)
		_, _ = io.Copy(io.Discard, os.Stdin)
		return
	}
	holder := exec.CommandContext(t.Context(), os.Args[0], "-test.run", t.Name())
	holder.Env = append(os.Environ(), "HOLD_BED=1")
	_, err := holder.StdinPipe()
	must(t, err)
	printed, err := holder.StdoutPipe()
	must(t, err)
	must(t, holder.Start())
	other := smallBed(t)
	killed := new(Bed)
	_, err = fmt.Fscanln(printed, &killed.Dir)
	must(t, err)
	node, err := killed.readFile("node1.pid")
	must(t, err)

	must(t, holder.Process.Kill())
	_ = holder.Wait() // it was killed
	wait.True(t, "the end of its node", func() bool { return isRemoved("/proc/" + node) })
	next := new(Bed)
	must(t, next.createFolder(swarmKind, ""))
	must(t, next.Close())
	if !isRemoved(killed.Dir) || !isRemoved(next.Dir) {
		t.Errorf("%s or %s is left", killed.Dir, next.Dir)
	}
	other.Run(t, other.Nodes[0], "docker node ls")
}

//go:build e2e && soak && linux

package swarm_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/roboconf/workbench/e2e/clustertest"
	"github.com/roboconf/workbench/e2e/clustertest/story"
	"github.com/roboconf/workbench/runtime/target"
)

func TestSharedFolders(t *testing.T) {
	b := newBed(t, clustertest.NewSwarm(t))
	c := story.Cluster{Bed: b.Bed, Flags: []string{"--on", "swarm", "--publish", "host"}}
	for _, n := range b.Nodes[1:] {
		c.Target += "swarm.node." + n.Name + " = " + b.DockerHost(n) + "\n"
	}

	t.Run("on one node", func(t *testing.T) { story.Sharing(t, c, story.SharingFacts{}) })

	// A bind of the folder that all nodes share stands in for NFS. As with NFS, the folder of the volume must exist.
	t.Run("on all nodes", func(t *testing.T) {
		onNodes, onHost := b.SharedFolder(t)
		volume := target.Key{Domain: story.Environment, App: "uploads", Scope: "//uploads"}.Name(63)
		must(t, os.Mkdir(filepath.Join(onHost, volume), 0o755))

		story.Sharing(t, c, story.SharingFacts{SharedStorage: "swarm.shared-volume.driver = local\n" +
			"swarm.shared-volume.option.type = none\nswarm.shared-volume.option.o = bind\n" +
			"swarm.shared-volume.option.device = " + onNodes + "/<volume>"})
	})
}

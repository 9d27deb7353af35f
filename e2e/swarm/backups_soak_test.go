//go:build e2e && soak && linux

package swarm_test

import (
	"strings"
	"testing"

	"github.com/roboconf/workbench/e2e/clustertest"
	"github.com/roboconf/workbench/e2e/clustertest/story"
)

func TestBackupsOnASwarm(t *testing.T) {
	b := newBed(t, clustertest.NewSwarm(t))
	c := b.cluster(t)
	c.Flags = []string{"--on", "swarm", "--publish", "host"}

	story.Backups(t, story.BackupSites{
		First:  c,
		Second: func() story.Cluster { return c },
		RemoveVolume: func(text string) {
			for _, n := range b.Nodes {
				for _, name := range strings.Fields(b.Docker(t, n, "volume", "ls", "--quiet", "--filter=name="+text)) {
					b.Docker(t, n, "volume", "rm", name)
				}
			}
		},
	})
}

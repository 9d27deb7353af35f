//go:build e2e && soak && linux

package kubernetes

import (
	"strings"
	"testing"

	"github.com/roboconf/workbench/e2e/clustertest"
	"github.com/roboconf/workbench/e2e/clustertest/story"
)

func TestBackups(t *testing.T) {
	bed := clustertest.NewKubernetes(t)
	first, second := newSite(t, bed), newSite(t, bed)

	clusterIn := func(s site) story.Cluster {
		c := s.cluster(t)
		c.Flags = []string{"--on", "kubernetes", "--publish", "NodePort"}
		return c
	}

	story.Backups(t, story.BackupSites{
		First:  clusterIn(first),
		Second: func() story.Cluster { return clusterIn(second) },
		RemoveVolume: func(text string) {
			for _, claim := range second.list(t, "/persistentvolumeclaims") {
				if strings.Contains(claim.Name, text) {
					second.Do(t, "DELETE", second.path("/persistentvolumeclaims/"+claim.Name), "")
				}
			}
		},
	})
}

package cluster

import (
	"fmt"
	"testing"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
)

func TestAReplicaOfARuleOnlySharesWhatAPlanWouldAllow(t *testing.T) {
	p, _ := open(properties{})
	described := withImage(properties{
		manager.ByRule:                       "true",
		model.DockerMountPrefix + "/db":      "rows:/db",
		model.DockerMountPrefix + "/etc/app": "settings:/etc/app:ro",
		model.DockerMountPrefix + "/scans":   "scans:/scans",
		model.DockerMountPrefix + "/uploads": "uploads:/uploads",

		model.DockerLabelPrefix + image.LabelSharedData: "/scans",
	})

	spec := target.Spec{
		Key:        target.Key{Scope: "/web2"},
		Properties: p.Properties(manager.Machine{Path: "/web2", Properties: described}, nil),
	}

	const want = "[{/web2 rows} {/ settings} {/ scans} {/ uploads}]"
	if got := fmt.Sprint(cluster.VolumeIdentities(spec)); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestReplicasMayShareUploads(t *testing.T) {
	uploads := properties{model.DockerMountPrefix + "/srv": "uploads:/srv"}
	if blockers, e := reviewReplacement(t, uploads, uploads); e.reviewed == nil {
		t.Errorf("the engine was not asked, because of %q", blockers)
	}
}

func TestOnlyASuccessorHasTheNamesOfItsOriginal(t *testing.T) {
	p, _ := open(properties{})
	for successor, want := range (properties{"": "", "/web-surge": "web, www"}) {
		described := withImage(properties{model.DockerAliases: "www", model.DockerSuccessor: successor})
		replica := manager.Machine{Path: "/web-surge", SurgeOf: "/web", Properties: described}

		if got := p.Properties(replica, nil)[cluster.NamesKey]; got != want {
			t.Errorf("the names are %q, want %q", got, want)
		}
	}
}

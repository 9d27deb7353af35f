package swarm

import (
	"testing"

	"github.com/moby/moby/api/types/swarm"
)

// sharingMachine returns a machine of an image that mounts the named volume uploads with /web and /worker.
func sharingMachine(t *testing.T, scope string, lines ...string) settings {
	t.Helper()

	return machineWith(t, scope, append([]string{
		"engine.program.image = web:1", "machine.volumes = uploads:/uploads",
		"engine.program.named-volumes = uploads", "engine.program.plain-volumes = uploads",
		"engine.program.volume-users.uploads = /web, /worker",
	}, lines...)...)
}

var withSharedDriver = []string{
	"swarm.shared-volume.driver = local", "swarm.shared-volume.option.device = :/export/<volume>",
}

func TestUsersOfAVolumeFollowTheFirstOne(t *testing.T) {
	inv := newInventory(threeNodes(), nil, nil, map[string]swarm.Config{})
	inv.planVolumes(sharingMachine(t, "/web"), inv.findNode("id-b"))

	wantPlace(t, inv, sharingMachine(t, "/worker"), "placed on b")
	wantPlace(t, inv, sharingMachine(t, "/worker", withSharedDriver...), "placed on b") // The record decides.
}

// Names and labels are written out, because swarms keep them for later releases.
func TestARecordOfFormat2ReachesAllNodes(t *testing.T) {
	var record swarm.Config
	record.Spec.Labels = map[string]string{"rbc.shared-driver": "local", "rbc.volume-format": "2"}

	web := sharingMachine(t, "/web", withSharedDriver...)
	name := web.volumeName(web.Volumes[0])
	inv := newInventory(threeNodes(), nil, nil, map[string]swarm.Config{name: record})

	mounts := web.withRecords(inv.volumeRecords).mounts()
	if len(mounts) != 1 || mounts[0].VolumeOptions.DriverConfig.Options["device"] != ":/export/"+name {
		t.Errorf("the mounts are %+v", mounts)
	}
	if count := inv.countSuitableNodes(web); count != 2 {
		t.Errorf("%d nodes can run it", count)
	}

	wantPlace(t, inv, sharingMachine(t, "/web"), "set swarm.shared-volume.driver and its options again")
}

func TestAVolumeOfAnEarlierReleaseIsShared(t *testing.T) {
	var record swarm.Config
	record.Spec.Labels = map[string]string{"rbc.node": "id-b", "rbc.volume-format": "1", "rbc.scope": "/db"}

	const name = "shop-db-data-44cbfaf3"
	inv := newInventory(threeNodes(), nil, nil, map[string]swarm.Config{name: record})
	machine := func(scope, users string) settings {
		return machineWith(t, scope, "engine.program.image = db:1", withVolume,
			"engine.program.named-volumes = data", "engine.program.volume-users.data = "+users,
		).withRecords(inv.volumeRecords)
	}

	db := machine("/db", "/db, /dump").mounts()
	dump := machine("/dump", "/db, /dump").mounts()
	if db[0].Source != name || dump[0].Source != name || db[1].Source == dump[1].Source {
		t.Errorf("they must share the volume, but not its lock: %+v, %+v", db, dump)
	}

	if other := machine("/dump", "/dump").mounts(); other[0].Source == name {
		t.Error("the own volume of another machine was taken")
	}

	record.Spec.Labels[labelVolumePath] = "/"
	record.Spec.Labels[labelVolumeName] = "data"
	if last := machine("/dump", "/dump").mounts(); last[0].Source != name {
		t.Errorf("the last user has lost the volume: %+v", last)
	}
}

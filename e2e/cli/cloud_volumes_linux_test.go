//go:build e2e

package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/e2e/ec2test"
	"github.com/roboconf/workbench/internal/testing/clitest"
	"github.com/roboconf/workbench/internal/testing/testenv"
	"github.com/roboconf/workbench/runtime/deployment"
)

// withVolume gives each machine a volume that starts from a snapshot. The fake only has snap-1.
func (a *amazon) withVolume(t *testing.T, snapshot string) {
	t.Helper()
	a.target(t, "ami-00000000000000001", "t3.small\nec2.use-block-storage = data\nec2.ebs-snapshot-id.data = "+snapshot)
}

// No recipe runs on a machine without its volume. The volume then stays with its environment, wherever the files are.
func TestVolumesInACloud(t *testing.T) {
	parallel(t, busy)
	a := newAmazon(t)
	clitest.Write(t, filepath.Join(a.machines, "boot"), "")
	const reason = "The snapshot 'snap-9' does not exist"
	a.withVolume(t, "snap-9")
	if said, err := a.try(t, "plan", "--to", "cloud", a.dir); !strings.Contains(said, reason) {
		t.Errorf("the plan does not see it: %v\n%s", err, said)
	}
	account := ec2test.Account{Address: a.service, Name: "AKIASHOP"}
	account.Set(t, ec2test.Settings{"Denied": []string{"DescribeSnapshots"}}) // so only the set-up finds out
	a.roboconf(t, "volume roboconf-shop-db-data of /db: new", "plan", "--to", "cloud", a.dir)
	a.finds(t, reason, "push", "--yes", "--to", "cloud", a.dir)
	a.killManagerOf(t, deployment.In(a.dir, "cloud"))
	a.finds(t, reason, "push", "--yes", "--to", "cloud", a.dir)
	a.finds(t, reason, "status", "--at", "cloud", a.dir)
	a.finds(t, "0 of 4 started", "status", "--at", "cloud", a.dir)
	a.withVolume(t, "snap-1")
	a.roboconf(t, "4 of 4 started", "push", "--yes", "--to", "cloud", a.dir)
	if made, _ := filepath.Glob(filepath.Join(a.machines, "i-*")); len(made) != 2 {
		t.Errorf("two machines are needed; %q were created", made)
	}
	a.roboconf(t, "Stopped and removed", "down", "--at", "cloud", a.dir)

	renamed := a.dir + "-renamed"
	environments := filepath.Join(a.dir, ".roboconf", "environments")
	text, err := os.ReadFile(filepath.Join(environments, "cloud.properties"))
	if err != nil {
		t.Fatal(err)
	}
	clitest.Write(t, filepath.Join(environments, "staging.properties"), string(text))
	if err := os.Rename(a.dir, renamed); err != nil {
		t.Fatal(err)
	}
	a.roboconf(t, "volume roboconf-shop-db-data of /db: the one of 2", "plan", "--to", "cloud", renamed)
	said := a.roboconf(t, "volume roboconf-shop-db-data of /db: new", "plan", "--to", "staging", renamed)
	t.Log(said)
	if !strings.Contains(said, "made for /db of shop in cloud") {
		t.Error("the plan does not name the volume of the other environment")
	}
}

// The volumes of the model are in the plan, reach the agent, and stay until the user removes them. The machines have no
// software, because their agents are processes of this host, which must mount nothing.
func TestVolumesOfTheModelInACloud(t *testing.T) {
	parallel(t, busy)
	testenv.NoRetry(t)
	a := newAmazon(t)
	account := ec2test.Account{Address: a.service, Name: "AKIASHOP"}
	clitest.Write(t, filepath.Join(a.machines, "boot"), "")
	clitest.Write(t, filepath.Join(a.dir, "graph", "VM", "target.properties"), "id = vm\nname = vm\nhandler = docker\n"+
		"docker.volumes = data:/srv/db\nmachine.volume-size.data = 20\ndocker.packages = sed\n")
	clitest.Write(t, filepath.Join(a.dir, "instances", "model.instances"), "instance of VM {\n\tname: db;\n}\n")
	said := a.roboconf(t, "1 of 1 started", "push", "--yes", "--to", "cloud", a.dir)
	contains := func(text string, wanted ...string) {
		t.Helper()
		for _, want := range wanted {
			if !strings.Contains(text, want) {
				t.Errorf("%q is missing in\n%s", want, text)
			}
		}
	}
	contains(said, "data of /db: new", "20 GB", "/srv/db of /db is on a volume that outlives the machine")
	kept, _ := filepath.Glob(filepath.Join(a.machines, "i-*", "data", "user-data"))
	settings, err := os.ReadFile(kept[0])
	if err != nil {
		t.Fatal(err)
	}
	volumes := func() (ids []string) {
		for _, v := range account.View(t).Volumes {
			if v.Size == 20 { // not the system disk
				ids = append(ids, v.VolumeID)
			}
		}
		return ids
	}
	id := volumes()[0]
	contains(strings.ReplaceAll(string(settings), `\:`, ":"), "machine.packages = sed\n",
		"agent.volumes = data:/srv/db:/dev/disk/by-id/nvme-Amazon_Elastic_Block_Store_"+strings.Replace(id, "-", "", 1))
	remove := []string{"volume", "remove", "--site", a.dir, "--at", "cloud", id}
	if said, err := a.try(t, remove...); err == nil {
		t.Errorf("a volume in use is removed: %s", said)
	}

	said = a.roboconf(t, "The volume "+id+" of db is kept", "destroy", "--at", "cloud", a.dir)
	contains(said, "is billed until you remove it", "roboconf volume remove", " -e cloud "+id)
	a.roboconf(t, id, "volume", "list", "--site", a.dir, "--at", "cloud")
	a.roboconf(t, "data of /db: the one of 2", "plan", "--to", "cloud", a.dir)
	environments := filepath.Join(a.dir, ".roboconf", "environments")
	clitest.Write(t, filepath.Join(environments, "other.properties"),
		"target = amazon\nmanager.address = 127.0.0.1:1\n")
	if said, err := a.try(t, "volume", "remove", "--site", a.dir, "--at", "other", id); err == nil {
		t.Errorf("another environment removes the volume: %s", said)
	}
	a.roboconf(t, "removed "+id, remove...)

	a.roboconf(t, "data of /db: new", "push", "--yes", "--to", "cloud", a.dir)
	said = a.roboconf(t, "Stopped and removed", "destroy", "--volumes", "--at", "cloud", a.dir)
	if left := volumes(); left != nil || strings.Contains(said, "kept") {
		t.Errorf("the volumes %v are left\n%s", left, said)
	}
}

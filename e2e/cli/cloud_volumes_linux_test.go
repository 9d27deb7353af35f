//go:build e2e

package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/clitest"
	"github.com/roboconf/workbench/runtime/deployment"
)

// withVolume gives each machine a volume that starts from a snapshot. The fake only has snap-1.
func (a *amazon) withVolume(t *testing.T, snapshot string) {
	t.Helper()
	a.target(t, "ami-00000000000000001", "t3.small\nec2.use-block-storage = data\nec2.ebs-snapshot-id.data = "+snapshot)
}

// No recipe runs on a machine without its volume. The volume then stays with its environment, wherever the files are.
func TestVolumesInACloud(t *testing.T) {
	t.Parallel()
	a := newAmazon(t)
	clitest.Write(t, filepath.Join(a.machines, "boot"), "")
	const reason = "The snapshot 'snap-9' does not exist"
	a.withVolume(t, "snap-9")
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
	a.roboconf(t, "its machines are removed", "down", "--at", "cloud", a.dir)

	renamed, environments := a.dir+"-renamed", filepath.Join(a.dir, ".roboconf", "environments")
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
	if t.Log(said); !strings.Contains(said, "made for /db of shop in cloud") {
		t.Error("the plan does not name the volume of the other environment")
	}
}

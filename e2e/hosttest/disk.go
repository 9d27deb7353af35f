package hosttest

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path"
	"path/filepath"
	"strings"
	"testing"

	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/e2e"
)

// Disk is the path of a loop device of this host. It stands for a volume of a cloud.
type Disk string

// NewDisk returns a blank disk, which is removed at the end of the test.
func NewDisk(t testing.TB) Disk {
	t.Helper()

	e2e.Loop.Require(t)

	const script = `truncate -s 4G "$0" && losetup --find --show "$0"`
	output, err := exec.Command("sh", "-c", script, filepath.Join(t.TempDir(), "disk")).CombinedOutput()
	if err != nil {
		t.Fatalf("create a loop device: %v: %s", err, output)
	}

	device := strings.TrimSpace(string(output))

	// If the device is still in use, it is removed when its last user closes it.
	t.Cleanup(func() { _ = exec.Command("losetup", "--detach", device).Run() })

	return Disk(device)
}

// Attach makes a disk appear at the device path name in the running machine that has the given public address.
// [Cloud.Mounts] must be set.
func (c Cloud) Attach(d Disk, address, name string) error {
	return c.withClient(func(ctx context.Context, api *client.Client) error {
		ids, err := c.listContainers(ctx, api)
		for _, id := range ids {
			inspected, failed := api.ContainerInspect(ctx, id, client.ContainerInspectOptions{})
			if failed != nil || !inspected.Container.State.Running {
				continue
			}

			if n := inspected.Container.NetworkSettings.Networks[c.Public]; n == nil ||
				n.IPAddress.String() != address {
				continue
			}

			node := fmt.Sprintf("/proc/%d/root%s", inspected.Container.State.Pid, name)
			const script = `mkdir -p "$2" && cp -a --no-clobber "$0" "$1"`
			if output, err := exec.Command("sh", "-c", script, string(d),
				node, path.Dir(node)).CombinedOutput(); err != nil {
				return fmt.Errorf("create %s: %w: %s", name, err, output)
			}

			return nil
		}

		return errors.Join(err, fmt.Errorf("no machine runs at %q", address))
	})
}

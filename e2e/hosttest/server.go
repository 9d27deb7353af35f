package hosttest

import (
	"net"
	"testing"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/e2e"
)

// ServerAccount is an account on the hosts of StartServers. It may use sudo, and accepts the same key as root.
const ServerAccount = "admin"

// accountSetupScript creates ServerAccount.
const accountSetupScript = `if ! id admin; then
useradd -m -s /bin/bash -p '*' admin; echo 'admin ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/admin
mkdir /home/admin/.ssh; echo "$0" >/home/admin/.ssh/authorized_keys; chown -R admin /home/admin
fi
`

// serverSetupScript runs before systemd. It masks the units that would change the kernel settings and terminals of this
// host. It removes the image's policy-rc.d, which would keep installed services from starting. It makes /proc/sys and
// the control groups writable, because a container engine sets up its networks and control groups there.
const serverSetupScript = `
systemctl mask systemd-sysctl systemd-binfmt systemd-modules-load getty.target proc-sys-fs-binfmt_misc.automount
rm -f /usr/sbin/policy-rc.d; echo 'Acquire::Check-Valid-Until "false";' >/etc/apt/apt.conf.d/99cached-mirror
for folder in /proc/sys /sys/fs/cgroup/*/; do mount -o remount,bind,rw $folder; done
`

// StartServers starts n hosts that resemble rented servers: they have systemd and sudo, but neither cron nor a
// container engine. A container engine works if it is installed there.
func StartServers(t testing.TB, n int) *Hosts {
	t.Helper()
	return startHosts(t, n, []string{"systemd", "sudo"}, func(o client.ContainerCreateOptions) {
		o.Config.Cmd[2] = accountSetupScript + o.Config.Cmd[2]
		allowNestedEngine(o)
	})
}

// allowNestedEngine changes the options of a systemd container so that a container engine can run inside it.
func allowNestedEngine(o client.ContainerCreateOptions) {
	o.Config.Cmd[2] = serverSetupScript + o.Config.Cmd[2]
	// Overlay file systems cannot be stacked.
	o.Config.Volumes = map[string]struct{}{"/var/lib/docker": {}}
	o.HostConfig.CgroupnsMode = container.CgroupnsModePrivate
	o.HostConfig.Binds = nil
	o.HostConfig.CapAdd = []string{"SYS_ADMIN", "NET_ADMIN", "SYS_PTRACE"}
	o.HostConfig.SecurityOpt = []string{"apparmor=unconfined", "seccomp=unconfined"}
}

// NewServerCloud returns a cloud whose machines are like the hosts of StartServers, but are set up by cloud-init. All
// machines get the same data volume, so only one may run at a time.
func NewServerCloud(t testing.TB) Cloud {
	t.Helper()
	e2e.Cgroups.Require(t)
	volume := NewDisk(t)
	c, _ := NewCloud(t, "systemd", "sudo")
	c.volume = volume
	return c
}

// serverBootScript starts systemd. It also stands in for udev, by linking the data volume to the first device name
// under which the machine expects it.
const serverBootScript = beforeBootScript + `ln -sf /bin/systemctl /usr/local/sbin/poweroff
(until names=$(grep -so '/dev/.*' /etc/systemd/system/roboconf-volume.service); do sleep 1; done
set -- $names; mkdir -p "${1%/*}"; ln -s /dev/volume "$1") &
[ ! -f /sys/fs/cgroup/cgroup.controllers ] || mount -o remount,rw /sys/fs/cgroup
exec /lib/systemd/systemd`

// configureCloudServer changes o so that the container is a machine of NewServerCloud, with volume as its data volume.
func configureCloudServer(o client.ContainerCreateOptions, volume Disk) {
	configureSystemd(o, e2e.CgroupsV1)
	o.Config.Cmd[2] = serverBootScript
	o.Config.Tty = false
	allowNestedEngine(o)
	o.Config.Volumes = map[string]struct{}{"/var/lib": {}} // /var/lib/docker is left for the data volume
	o.HostConfig.Devices = []container.DeviceMapping{
		{PathOnHost: string(volume), PathInContainer: "/dev/volume", CgroupPermissions: "rw"},
	}
}

// PowerOff kills all processes of a host immediately.
func (h *Hosts) PowerOff(t testing.TB, address string) {
	t.Helper()
	if _, err := h.api.ContainerKill(t.Context(), h.containerID(address), client.ContainerKillOptions{}); err != nil {
		t.Fatal(err)
	}
}

// Boot starts a host again and waits for its SSH server. A host that is still running is first shut down cleanly.
func (h *Hosts) Boot(t testing.TB, address string) {
	t.Helper()
	_, err := h.api.ContainerRestart(t.Context(), h.containerID(address), client.ContainerRestartOptions{
		Timeout: new(120),
	})
	if err != nil {
		t.Fatal(err)
	}
	WaitForSSH(t, net.JoinHostPort(address, "22"))
}

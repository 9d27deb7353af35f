package hosttest

import (
	"net"
	"testing"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/e2e"
)

// ServerAccount has sudo on the hosts of StartServers, and the same key as root.
const ServerAccount = "admin"

// accountSetup adds ServerAccount.
const accountSetup = `if ! id admin; then
useradd -m -s /bin/bash -p '*' admin; echo 'admin ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/admin
mkdir /home/admin/.ssh; echo "$0" >/home/admin/.ssh/authorized_keys; chown -R admin /home/admin
fi
`

// serverSetup runs before systemd. The masked units would change the kernel and the terminals of this host. The policy
// of the image would keep installed services from starting. An engine sets up its networks and control groups.
const serverSetup = `
systemctl mask systemd-sysctl systemd-binfmt systemd-modules-load getty.target proc-sys-fs-binfmt_misc.automount
rm -f /usr/sbin/policy-rc.d; echo 'Acquire::Check-Valid-Until "false";' >/etc/apt/apt.conf.d/99cached-mirror
for folder in /proc/sys /sys/fs/cgroup/*/; do mount -o remount,bind,rw $folder; done
`

// StartServers starts n hosts as a provider rents them: with systemd and sudo, without cron and a container engine.
// One that is installed there works.
func StartServers(t testing.TB, n int) *Hosts {
	t.Helper()
	return start(t, n, []string{"systemd", "sudo"}, func(o client.ContainerCreateOptions) {
		o.Config.Cmd[2] = accountSetup + o.Config.Cmd[2]
		allowEngine(o)
	})
}

// allowEngine gives a container with systemd what a container engine in it needs.
func allowEngine(o client.ContainerCreateOptions) {
	o.Config.Cmd[2] = serverSetup + o.Config.Cmd[2]
	o.Config.Volumes = map[string]struct{}{"/var/lib/docker": {}} // overlays cannot be stacked
	o.HostConfig.CgroupnsMode = container.CgroupnsModePrivate
	o.HostConfig.Binds = nil
	o.HostConfig.CapAdd = []string{"SYS_ADMIN", "NET_ADMIN", "SYS_PTRACE"}
	o.HostConfig.SecurityOpt = []string{"apparmor=unconfined", "seccomp=unconfined"}
}

// NewServerCloud prepares machines that are like the hosts of StartServers, but set up by cloud-init. They all get the
// same data volume, so only one may run at a time.
func NewServerCloud(t testing.TB) Cloud {
	t.Helper()
	e2e.Cgroups.Require(t)
	volume := NewDisk(t)
	c, _ := NewCloud(t, "systemd", "sudo")
	c.volume = volume
	return c
}

// serverBoot stands in for udev: the volume gets the first name under which the machine expects it.
const serverBoot = beforeBoot + `ln -sf /bin/systemctl /usr/local/sbin/poweroff
(until names=$(grep -so '/dev/.*' /etc/systemd/system/roboconf-volume.service); do sleep 1; done
set -- $names; mkdir -p "${1%/*}"; ln -s /dev/volume "$1") &
[ ! -f /sys/fs/cgroup/cgroup.controllers ] || mount -o remount,rw /sys/fs/cgroup
exec /lib/systemd/systemd`

// bootServer makes a container a machine of NewServerCloud.
func bootServer(o client.ContainerCreateOptions, volume Disk) {
	bootSystemd(o, e2e.CgroupsV1)
	o.Config.Cmd[2] = serverBoot
	o.Config.Tty = false
	allowEngine(o)
	o.Config.Volumes = map[string]struct{}{"/var/lib": {}} // /var/lib/docker is left for the data volume
	o.HostConfig.Devices = []container.DeviceMapping{
		{PathOnHost: string(volume), PathInContainer: "/dev/volume", CgroupPermissions: "rw"},
	}
}

// PowerOff ends all processes of a host at once.
func (h *Hosts) PowerOff(t testing.TB, address string) {
	t.Helper()
	if _, err := h.api.ContainerKill(t.Context(), h.id(address), client.ContainerKillOptions{}); err != nil {
		t.Fatal(err)
	}
}

// Boot starts a host again, after a clean shutdown if it runs.
func (h *Hosts) Boot(t testing.TB, address string) {
	t.Helper()
	_, err := h.api.ContainerRestart(t.Context(), h.id(address), client.ContainerRestartOptions{Timeout: new(120)})
	if err != nil {
		t.Fatal(err)
	}
	WaitForSSH(t, net.JoinHostPort(address, "22"))
}

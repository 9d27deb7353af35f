//go:build e2e

package agent

import (
	"archive/tar"
	"bytes"
	"context"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/runtime/agentd"
	"github.com/roboconf/workbench/runtime/agentd/agentdtest"
	"github.com/roboconf/workbench/runtime/bus/bustest/local"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/runtime/plugin"
	"github.com/roboconf/workbench/runtime/plugin/mounts"
	"github.com/roboconf/workbench/runtime/plugin/script"
)

// deviceVariable names the loop device of the copy of this program that runs in a container.
const deviceVariable = "ROBOCONF_TEST_DEVICE"

// The volume is a loop device here. The test runs in a container, so that its mounts end with it.
func TestVolumes(t *testing.T) {
	if os.Getenv(deviceVariable) == "" {
		t.Parallel()
		runInContainer(t)
		return
	}

	t.Run("data outlive a reboot and the machine", testKeptData)

	t.Run("an interrupted copy continues", func(t *testing.T) {
		device := blankDevice(t)
		shell(t, `mkdir -p /srv/cut /mnt/cut; echo whole >/srv/cut/a; mkfs.ext4 -q $0; mount $0 /mnt/cut
			echo wh >/mnt/cut/a; touch /mnt/cut/.roboconf-incomplete; umount /mnt/cut
			mkdir -p /run/roboconf-volume; mount $0 /run/roboconf-volume`, device)
		if err := mount(t, device, "/srv/cut"); err != nil {
			t.Fatal(err)
		}

		if got := shell(t, `ls -A /srv/cut; cat /srv/cut/a; grep -c "^$0 " /proc/self/mounts`,
			device); got != "a\nwhole\n1" {
			t.Errorf("got %q", got)
		}
	})

	for refusal, prepare := range map[string]string{
		"swap": "mkswap $0",
		"a partition table": `printf '\0\0\0\0\203\0\0\0\0\10\0\0\0\10\0\0' | dd of=$0 bs=1 seek=446
			printf '\125\252' | dd of=$0 bs=1 seek=510`,
		"a damaged file system": "mkfs.ext4 -q -b 4096 $0; dd if=/dev/zero of=$0 bs=4096 count=1",
		"is in use at /mnt/own": "mkfs.ext4 -q $0; mkdir -p /mnt/own; mount -o ro $0 /mnt/own",
	} {
		t.Run(refusal, func(t *testing.T) {
			device := blankDevice(t)
			before := shell(t, "{ "+prepare+"; } >/dev/null 2>&1; cksum $0", device)
			if err := mount(t, device, "/srv/refused"); err == nil || !strings.Contains(err.Error(), refusal) {
				t.Errorf("got %v", err)
			}

			if shell(t, "cksum $0", device) != before {
				t.Error("the device has changed")
			}
		})
	}
}

func testKeptData(t *testing.T) {
	device := blankDevice(t)
	shell(t, "install -d -o 33 -g 33 -m 750 /srv/db; echo image >/srv/db/rows; ln -s $0 /dev/link", device)
	broker := local.New()
	b := agentdtest.NewManager(t, broker.Opener(local.Config{}))
	c := agentd.Config{
		App: "app", Scope: "/vm", Address: "10.0.0.7", Dir: t.TempDir(), BootID: "first", Heartbeat: time.Hour,
		Bus: broker.Opener(local.Config{}), Plugins: plugin.NewRegistry(script.New()),
	}
	c.Setup.Volumes = []mounts.Volume{{Name: "data", Folder: "/srv/db", Devices: []string{"/dev/link"}}}
	deploy := func() *agentdtest.Agent {
		b.Forget()
		a := agentdtest.Run(t, c)
		b.Beat("/vm")
		b.Send("/vm", agentdtest.Model("/vm"))
		r := b.Result(b.Send("/vm", &message.InstanceRequest{
			Path: "/vm/server", Status: lifecycle.DeployedStarted,
			Files: []message.File{b.File("scripts/start.sh", "#!/bin/sh\necho start >>/srv/db/rows\n")},
		}))
		if r.Outcome != message.Done {
			t.Fatalf("the request ended %+v", r)
		}
		return a
	}
	expect := func(rows string) {
		t.Helper()
		got := shell(t, "findmnt -no SOURCE /srv/db; stat -c '%u %a' /srv/db; ls -A /srv/db; xargs </srv/db/rows")
		if want := device + "\n33 750\nrows\n" + rows; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	deploy().End()
	expect("image start")

	shell(t, "umount /srv/db")
	c.BootID = "second"
	b.Forget()
	rebooted := agentdtest.Run(t, c)
	b.State("/vm/server", lifecycle.Starting)
	b.Result(b.Send("/vm", &message.InstanceRequest{Path: "/vm/server", Status: lifecycle.DeployedStopped}))
	rebooted.End()
	expect("image start start")

	shell(t, "umount /srv/db; echo other image >/srv/db/rows; touch /srv/db/more; chown 0 /srv/db")
	c.Dir = t.TempDir()
	deploy().End()
	expect("image start start start")

	if err := mount(t, device, "/srv/db", "/srv/again"); err != nil { // a new agent process, and a second folder
		t.Error(err)
	}
	expect(shell(t, "xargs </srv/again/rows"))
}

// mount mounts one volume at some folders.
func mount(t *testing.T, device string, folders ...string) error {
	var volumes []mounts.Volume
	for _, folder := range folders {
		volumes = append(volumes, mounts.Volume{Name: "data", Folder: folder, Devices: []string{device}})
	}
	return mounts.Mount(t.Context(), volumes, 0, func(text string) { t.Log(text) })
}

// blankDevice returns the loop device, without what an earlier test wrote to it.
func blankDevice(t *testing.T) string {
	device := os.Getenv(deviceVariable)
	shell(t, "umount -A $0 2>/dev/null || true; blkdiscard -fz $0", device)
	return device
}

func shell(t *testing.T, script string, arguments ...string) string {
	t.Helper()
	output, err := exec.Command("sh", append([]string{"-ec", script}, arguments...)...).CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v: %s", script, err, output)
	}
	return strings.TrimSpace(string(output))
}

// runInContainer runs the test in a container that may mount one new loop device.
func runInContainer(t *testing.T) {
	e2e.Docker.Require(t)
	e2e.Loop.Require(t)

	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}

	device := shell(t, `truncate -s 160M "$0"; losetup --find --show "$0"`, filepath.Join(t.TempDir(), "disk"))
	defer shell(t, "losetup --detach $0", device)

	ctx := t.Context()
	engine, err := docker.Connect(ctx, docker.HostDiscovery(), "")
	must(err)
	defer engine.Close()

	image, err := engine.Prepare(ctx, docker.Base(), nil)
	must(err)
	api, err := client.New(client.WithHost(engine.Host()))
	must(err)
	defer api.Close()

	_, err = api.Ping(ctx, client.PingOptions{NegotiateAPIVersion: true})
	must(err)
	made, err := api.ContainerCreate(ctx, client.ContainerCreateOptions{
		Config: &container.Config{
			Image: image, Tty: true, Env: []string{deviceVariable + "=" + device},
			Cmd: []string{"/test", "-test.v", "-test.run", "^" + t.Name() + "$"},
		},
		HostConfig: &container.HostConfig{
			CapAdd: []string{"SYS_ADMIN"}, SecurityOpt: []string{"apparmor=unconfined"}, NetworkMode: "none",
			Resources: container.Resources{Devices: []container.DeviceMapping{
				{PathOnHost: device, PathInContainer: device, CgroupPermissions: "rw"},
			}},
		},
	})

	must(err)
	defer api.ContainerRemove(context.WithoutCancel(ctx), made.ID, client.ContainerRemoveOptions{Force: true})

	program, err := os.ReadFile("/proc/self/exe")
	must(err)

	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	must(w.WriteHeader(&tar.Header{Name: "test", Mode: 0o755, Size: int64(len(program))}))
	_, err = w.Write(program)
	must(err)
	must(w.Close())
	_, err = api.CopyToContainer(ctx, made.ID, client.CopyToContainerOptions{DestinationPath: "/", Content: &archive})
	must(err)
	_, err = api.ContainerStart(ctx, made.ID, client.ContainerStartOptions{})
	must(err)

	logs, err := api.ContainerLogs(ctx, made.ID, client.ContainerLogsOptions{ShowStdout: true, Follow: true})
	must(err)
	defer logs.Close()

	output, err := io.ReadAll(logs)
	must(err)
	t.Logf("%s", output)
	if !bytes.Contains(output, []byte("--- PASS: "+t.Name()+" ")) {
		t.Error("the test has not passed in the container")
	}
}

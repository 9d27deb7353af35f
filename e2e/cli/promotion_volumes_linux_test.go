//go:build e2e

package cli

import (
	"bytes"
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/e2e/ec2test"
	"github.com/roboconf/workbench/e2e/hosttest"
	"github.com/roboconf/workbench/internal/testing/clitest"
	"github.com/roboconf/workbench/internal/testing/testenv"
	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/deployment"
)

// A machine of a cloud gets the packages and the volume that the model of the lab names. The data outlive the machine,
// however that ends.
func TestPromotionWithAVolume(t *testing.T) {
	parallel(t, busy)
	testenv.NoRetry(t)
	packages, err := hosttest.SamplePackages("lamp") // that image is ready
	if err != nil {
		t.Fatal(err)
	}
	l := &laptop{dir: filepath.Join(t.TempDir(), "shop")}
	disk := hosttest.NewDisk(t)
	l.cloud, _ = hosttest.NewCloud(t, packages...)
	l.cloud.Mounts = true
	l.account = ec2test.Start(t, l.cloud)
	l.user = newUser(t) // after the fake, because its cleanup needs that
	l.env = append(l.env, l.account.Login(t, t.TempDir())...)
	writeShop(t, l.dir)
	l.roboconf(t, "roboconf deploy", "env", "add", "staging", "--on", "ec2", "--yes", l.dir)
	const vm, description = "id = vm\nname = vm\nhandler = docker\n",
		"docker.packages = tool\ndocker.volumes = data:/srv/db\n"
	model := filepath.Join(l.dir, "graph", "VM", "target.properties")
	clitest.Write(t, model, vm+description)
	for name, text := range map[string]string{
		"repository.sh":              "#!/bin/sh\n" + emptyRepository + "\n" + publishTool + "\n",
		"graph/Db/scripts/deploy.sh": "#!/bin/sh\ntool && echo row >>/srv/db/rows\n",
		"graph/Db/scripts/stop.sh":   "#!/bin/sh\necho stop >>/srv/db/rows\n",
		"instances/model.instances":  "instance of VM {\n\tname: db;\n\tinstance of Db {\n\t\tname: data;\n\t}\n}\n",
	} {
		clitest.Write(t, filepath.Join(l.dir, name), text)
	}
	l.edit(t, "targets", "connect = ssh", "connect = ssh\nuserdata.extra = repository.sh")

	on := deployment.In(l.dir, "staging")
	push := func(rows string) {
		t.Helper()
		l.pushWith(t, disk)
		l.roboconf(t, rows, "shell", "--site", on, "/db", "--", "sudo", "paste", "-s", "/srv/db/rows")
	}
	push("row")
	l.roboconf(t, "No drift", "drift", on)
	clitest.Write(t, model, vm)
	l.roboconf(t, "/db keeps the packages and volumes", "plan", "--to", "staging", l.dir)
	clitest.Write(t, model, vm+description)
	l.killManagerOf(t, on)
	l.roboconf(t, "is kept for the next deployment", "destroy", on)
	push("row\tstop\trow")

	l.killManagerOf(t, on) // the laptop is off at the end, and its user wants more time
	l.account.ChangeInstanceState(t, l.machine(t, "/db").InstanceID, "poweroff", "")
	wait.True(t, "the end of the machine", func() bool { return len(l.account.View(t).Instances) == 0 })
	l.edit(t, "environments", "expires = 8h", "expires = 2d")
	push("row\tstop\trow\trow")

	l.roboconf(t, "Stopped and removed", "destroy", on)
	l.roboconf(t, "is kept for the next deployment", "destroy", on)
	if said, _ := l.try(t, "status", on); !strings.Contains(said, "ends by itself after 2d") {
		t.Errorf("the status is %s", said)
	}
	if said, err := l.try(t, "env", "remove", "staging", l.dir); err == nil || !strings.Contains(said, "--kept") {
		t.Errorf("the environment is removed before its volume: %s", said)
	}
	l.roboconf(t, "removed vol-", "destroy", "--volumes", on)
	if left := l.account.Left(t); left != nil {
		t.Errorf("left in the cloud: %q", left)
	}
}

// pushWith pushes a model with one volume. Its device appears when the cloud has attached it.
func (l *laptop) pushWith(t *testing.T, disk hosttest.Disk) {
	t.Helper()

	var said bytes.Buffer
	push := l.command(t, "push", "--yes", "--to", "staging", l.dir)
	push.Stdout = &said
	push.Stderr = &said

	if err := push.Start(); err != nil {
		t.Fatal(err)
	}

	wait.Until(t, "an attached volume", func() error {
		for device, address := range l.account.View(t).Devices() {
			return l.cloud.Attach(disk, address, device)
		}
		return errors.New("there is none")
	})

	if err := push.Wait(); err != nil || !strings.Contains(said.String(), "2 of 2 started") {
		t.Fatalf("%v:\n%s", err, &said)
	}
}

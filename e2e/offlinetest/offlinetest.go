//go:build linux

// Package offlinetest gives a test an offline host with an empty Docker engine.
//
// That host sees the files of the real host, except for /run and for its own changes to /etc. It stops at the end of
// the test.
package offlinetest

import (
	_ "embed"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/internal/testing/testenv"
	"github.com/roboconf/workbench/internal/testing/wait"
)

//go:embed host.sh
var hostScript string

const (
	// dockerGroupID is the group that may use the engine. Users get the IDs that follow it.
	dockerGroupID = 61000
	systemPath    = "/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
)

// Host is an offline host. It has its own processes, and no network other than its loopback interface and the bridges
// of its engine.
type Host struct {
	// Dir is a folder that all users can read. A test can put a workshop kit there.
	Dir string

	pid       int
	userCount atomic.Int32
}

// Start starts a host, and waits for its engine.
func Start(t testing.TB) *Host {
	t.Helper()

	e2e.Root.Require(t)
	e2e.IP.Require(t)

	if _, err := exec.LookPath("dockerd"); err != nil {
		testenv.Missing(t, e2e.Docker.Name, err)
	}

	// t.TempDir is not used, because only root can enter it and /tmp may be in memory.
	dir, err := os.MkdirTemp("/var/tmp", "offline-")
	must(t, err)
	t.Cleanup(func() { removeLeftovers(t, dir) })

	log, err := os.Create(filepath.Join(dir, "engine.log"))
	must(t, errors.Join(err, os.Chmod(dir, 0o755)))
	defer log.Close()

	// The final exit keeps bash running as the first process, so that it reaps orphans.
	cmd := exec.Command("bash", "-c", hostScript+"exit", "host.sh", dir, strconv.Itoa(dockerGroupID))
	cmd.Env = []string{"PATH=" + systemPath, "HOME=/run"}
	cmd.Stderr = log

	cmd.SysProcAttr = &syscall.SysProcAttr{
		Setsid:       true,
		Cloneflags:   syscall.CLONE_NEWPID | syscall.CLONE_NEWNET,
		Unshareflags: syscall.CLONE_NEWNS, // with this field, package syscall also makes all mounts private
	}

	input, err := cmd.StdinPipe()
	must(t, err)
	must(t, cmd.Start())
	// When bash exits, the kernel kills all other processes of the host.
	t.Cleanup(func() { _ = errors.Join(input.Close(), cmd.Wait()) })

	h := &Host{Dir: dir, pid: cmd.Process.Pid}
	wait.Until(t, "the engine without network", func() error {
		// Until this file exists, /run has the Docker socket of the real host.
		_, err := os.Stat(filepath.Join(dir, "ready"))
		if err == nil {
			err = h.Command("docker", "version").Run()
		}

		if err != nil {
			text, _ := os.ReadFile(log.Name())
			return fmt.Errorf("%w\n%s", err, text)
		}

		return nil
	})

	return h
}

// removeLeftovers removes the folder and the control groups (version 1 or 2) of a host that has stopped.
func removeLeftovers(t testing.TB, dir string) {
	var groups []string
	roots, _ := filepath.Glob("/sys/fs/cgroup/*/" + filepath.Base(dir)) // the pattern is valid
	for _, root := range append(roots, "/sys/fs/cgroup/"+filepath.Base(dir)) {
		_ = filepath.WalkDir(root, func(name string, d fs.DirEntry, err error) error {
			if err == nil && d.IsDir() {
				groups = append(groups, name)
			}
			return nil
		})
	}

	for _, name := range slices.Backward(groups) {
		_ = os.Remove(name) // Some hierarchies have two names, so the group may be gone.
	}

	must(t, os.RemoveAll(dir))
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// Command returns a command that root runs on the host.
func (h *Host) Command(args ...string) *exec.Cmd {
	cmd := exec.Command("nsenter", append([]string{"-t", strconv.Itoa(h.pid), "-n", "-m", "-p", "--"}, args...)...)
	cmd.Env = []string{"PATH=" + systemPath, "HOME=/run"}
	return cmd
}

// User is an account that may use the engine.
type User struct {
	// Home is the user's home folder. The test sees it under the same path.
	Home string
	// Env is the whole environment of the user's commands. PATH begins with the programs of a kit that was unpacked in
	// Home.
	Env []string

	host *Host
	id   int
}

// AddUser creates an account with an empty home.
func (h *Host) AddUser(t testing.TB, name string) *User {
	t.Helper()

	u := &User{Home: filepath.Join(h.Dir, name), host: h, id: dockerGroupID + int(h.userCount.Add(1))}
	u.Env = []string{
		"HOME=" + u.Home, "USER=" + name, "PATH=" + u.Home + "/roboconf-kit:" + systemPath, "LANG=C.UTF-8",
		"TERM=xterm-256color", "AWS_EC2_METADATA_DISABLED=true",
	}

	entry := fmt.Sprintf("%s:x:%d:%d::%s:/bin/sh", name, u.id, dockerGroupID, u.Home)
	must(t, errors.Join(os.Mkdir(u.Home, 0o700), os.Chown(u.Home, u.id, dockerGroupID),
		h.Command("sh", "-c", `echo "$0" >>/etc/passwd`, entry).Run()))

	return u
}

// Command returns a command that runs as the user in the home folder. The caller may start it on a terminal.
func (u *User) Command(args ...string) *exec.Cmd {
	cmd := u.host.Command(append([]string{
		"setpriv", "--reuid", strconv.Itoa(u.id), "--regid",
		strconv.Itoa(dockerGroupID), "--clear-groups", "env", "-C", u.Home,
	}, args...)...)
	cmd.Env = slices.Clone(u.Env)
	return cmd
}

// Run runs a shell script as the user and returns its output. The test fails if the script fails.
func (u *User) Run(t testing.TB, script string) string {
	t.Helper()
	output, err := u.Command("sh", "-ec", script).CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", script, err, output)
	}
	return string(output)
}

// LoadKit unpacks and loads a workshop kit with the two commands that a student types first, and returns their output.
// The kit file must be in Host.Dir.
func (u *User) LoadKit(t testing.TB, file string) string {
	t.Helper()
	return u.Run(t, fmt.Sprintf("tar xf '%[1]s' roboconf-kit; roboconf-kit/roboconf kit load '%[1]s'", file))
}

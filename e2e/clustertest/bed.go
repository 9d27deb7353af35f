//go:build linux

// Package clustertest runs real clusters on this host, as test beds.
//
// Each node has its own namespaces. A bridge in an additional network namespace, called the outer network, connects the
// nodes. The outer network has no route to the host, so all beds can use the same addresses. A bed stops when the
// process that started it exits.
package clustertest

import (
	"bytes"
	"context"
	"embed"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/internal/testing/testenv"
)

// These environment variables name the folder of a running bed. If one is set, tests use that bed instead of starting
// their own.
const (
	SwarmVariable      = "ROBOCONF_SWARM_BED"
	KubernetesVariable = "ROBOCONF_KUBERNETES_BED"
)

// namePrefix is the beginning of the names of a bed's folder and control groups.
const namePrefix = "roboconf-bed-"

//go:embed *.sh
var scripts embed.FS

// Node is a host of a cluster.
type Node struct{ Name, Address string }

// Bed is a running test cluster. It has the parts that Swarm and Kubernetes have in common.
type Bed struct {
	// Dir is the folder that contains bed.sh, the logs and the disks of the nodes.
	Dir   string
	Nodes []Node

	// namespaceFile is the path of the outer network namespace in /proc.
	namespaceFile string
	// closers stop and remove the bed, in reverse order. The list is empty if another process owns the bed.
	closers []func() error
}

// clusterKind describes how to run a bed for one orchestrator, Swarm or Kubernetes.
type clusterKind struct {
	// script is the embedded script that starts the orchestrator. envVariable may name the folder of a running bed.
	script, envVariable string
	nodes               int
}

// start creates and boots a bed, starts its relay for Debian packages and fills its registry. If programsDir is not
// empty, the bed's folder gets a link to that folder of Kubernetes programs.
func (k clusterKind) start(ctx context.Context, programsDir string) (*Bed, error) {
	b := new(Bed)
	err := b.createFolder(k, programsDir)
	if err == nil {
		err = b.boot(ctx, k)
	}
	if err == nil {
		err = b.startPackageRelay(ctx)
	}
	if err == nil {
		err = b.pushImages(ctx)
	}

	if err != nil {
		return nil, errors.Join(fmt.Errorf("start a bed: %w%s", err, b.logTails()), b.Close())
	}

	return b, nil
}

// createFolder creates the folder of the bed with its scripts, and locks it for as long as the bed runs. It first
// removes the leftovers of beds that no longer run.
func (b *Bed) createFolder(k clusterKind, programsDir string) error {
	parent, err := e2e.CacheDir()
	if err != nil {
		return err
	}

	if err := os.MkdirAll(parent, 0o700); err != nil {
		return err
	}

	parentLock, err := lockDir(parent, 0)
	if err != nil {
		return err
	}
	defer parentLock.Close()

	old, _ := filepath.Glob(filepath.Join(parent, namePrefix+"*")) // the pattern is valid
	for _, dir := range slices.DeleteFunc(old, isBedRunning) {
		_ = removeLeftovers(dir) // If its processes are still exiting, the next bed removes it.
	}

	b.Dir, err = os.MkdirTemp(parent, namePrefix)
	if err != nil {
		return err
	}

	bedLock, err := lockDir(b.Dir, 0)
	if err != nil {
		return err
	}

	b.closers = append(b.closers, bedLock.Close, func() error { return removeLeftovers(b.Dir) })

	for name, source := range map[string]string{"bed.sh": "bed.sh", "engine.sh": k.script} {
		text, _ := scripts.ReadFile(source) // Reading an embedded file cannot fail.
		err = errors.Join(err, os.WriteFile(b.path(name), text, 0o700))
	}

	if programsDir != "" {
		err = errors.Join(err, os.Symlink(programsDir, b.path("kubernetes")))
	}

	return errors.Join(err, os.Mkdir(b.path("logs"), 0o700))
}

// boot runs bed.sh and waits until the cluster is ready.
func (b *Bed) boot(ctx context.Context, k clusterKind) error {
	log, err := os.Create(b.path("logs", "bed.log"))
	if err != nil {
		return err
	}
	defer log.Close()

	cmd := exec.Command("tini", "--", "bash", b.path("bed.sh"), "outer", filepath.Base(b.Dir), strconv.Itoa(k.nodes))
	cmd.Env = []string{"PATH=/usr/sbin:/usr/bin:/sbin:/bin", "HOME=/run"}
	cmd.Stderr = log

	cmd.SysProcAttr = &syscall.SysProcAttr{
		Setsid:       true,
		Cloneflags:   syscall.CLONE_NEWPID | syscall.CLONE_NEWNET,
		Unshareflags: syscall.CLONE_NEWNS, // with this field, package syscall also makes all mounts private
	}

	input, err := cmd.StdinPipe()
	if err != nil {
		return err
	}

	output, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}

	if err := cmd.Start(); err != nil {
		return err
	}

	b.closers = append(b.closers, cmd.Wait, input.Close)
	defer context.AfterFunc(ctx, func() { _ = output.Close() })()

	var status int
	if _, err := fmt.Fscanln(output, &status); err != nil || status != 0 {
		return errors.Join(errors.New("bed.sh has failed"), ctx.Err())
	}

	return b.loadNetwork(k)
}

// loadNetwork sets the network namespace and the nodes of a running bed in b.
func (b *Bed) loadNetwork(k clusterKind) error {
	pid, err := b.readFile("outer.pid")
	b.namespaceFile = "/proc/" + pid + "/ns/net"

	for n := 1; n <= k.nodes; n++ {
		b.Nodes = append(b.Nodes, Node{fmt.Sprint("node", n), fmt.Sprint(Gateway, n)})
	}

	return err
}

// attachOrStart returns the running bed that the environment variable of k names. If the variable is not set, it starts
// a bed, which is closed at the end of the test.
func (k clusterKind) attachOrStart(t testing.TB, start func(context.Context) (*Bed, error)) *Bed {
	t.Helper()

	b := &Bed{Dir: os.Getenv(k.envVariable)}
	var err error
	switch {
	case b.Dir == "":
		b, err = start(t.Context())
	case isBedRunning(b.Dir):
		b.Dir, err = filepath.EvalSymlinks(b.Dir)
		err = errors.Join(err, b.loadNetwork(k))
	default:
		err = fmt.Errorf("no bed runs in %s: start one, or unset %s", b.Dir, k.envVariable)
	}

	must(t, err)
	t.Cleanup(func() { must(t, b.Close()) })
	t.Cleanup(func() { testenv.KeepLogs(t, b.path("logs")) })

	return b
}

// Close stops all processes of the bed and removes its files. It does nothing if another process owns the bed.
func (b *Bed) Close() (err error) {
	for _, closer := range slices.Backward(b.closers) {
		err = errors.Join(err, closer())
	}
	b.closers = nil
	return err
}

// lockDir takes an exclusive lock on a folder, with additional flags of flock(2). Closing the result releases the lock.
func lockDir(dir string, flags int) (io.Closer, error) {
	f, err := os.Open(dir)
	if err != nil {
		return nil, err
	}

	if err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX|flags); err != nil {
		return nil, errors.Join(err, f.Close())
	}

	return f, nil
}

// isBedRunning reports whether the process that started the bed in dir still holds the lock on that folder.
func isBedRunning(dir string) bool {
	l, err := lockDir(dir, syscall.LOCK_NB)
	if err == nil {
		_ = l.Close()
	}
	return errors.Is(err, syscall.EWOULDBLOCK)
}

// listCgroups returns the control groups (version 1 or 2) of the bed in dir, with parents before their children.
func listCgroups(dir string) (groups []string) {
	name := filepath.Base(dir)
	tops, _ := filepath.Glob("/sys/fs/cgroup/*/" + name) // the pattern is valid
	for _, top := range append(tops, "/sys/fs/cgroup/"+name) {
		_ = filepath.WalkDir(top, func(path string, entry fs.DirEntry, err error) error {
			if err == nil && entry.IsDir() {
				groups = append(groups, path)
			}
			return nil
		})
	}

	return groups
}

// removeLeftovers removes the control groups and the folder of a bed whose processes have exited.
func removeLeftovers(dir string) error {
	for _, group := range slices.Backward(listCgroups(dir)) {
		if err := os.Remove(group); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return os.RemoveAll(dir)
}

// logTails returns the last 1,000 bytes of each log of the bed, for an error message.
func (b *Bed) logTails() string {
	var all strings.Builder
	files, _ := filepath.Glob(b.path("logs", "*.log")) // the pattern is valid
	for _, file := range files {
		if text, _ := os.ReadFile(file); len(text) > 0 {
			fmt.Fprintf(&all, "\n== %s\n%s", filepath.Base(file), text[max(0, len(text)-1000):])
		}
	}

	return all.String()
}

// path returns the path of a file in the folder of the bed.
func (b *Bed) path(elements ...string) string {
	return filepath.Join(b.Dir, filepath.Join(elements...))
}

// readFile returns the text of a file in the folder of the bed, without surrounding white space.
func (b *Bed) readFile(name string) (string, error) {
	text, err := os.ReadFile(b.path(name))
	return string(bytes.TrimSpace(text)), err
}

// scriptCommand returns a command that calls a function of bed.sh.
func (b *Bed) scriptCommand(ctx context.Context, args ...string) *exec.Cmd {
	return exec.CommandContext(ctx, "bash", append([]string{b.path("bed.sh")}, args...)...)
}

// Command returns a command that runs in the outer network, but sees the files and the processes of this host.
func (b *Bed) Command(ctx context.Context, program string, args ...string) *exec.Cmd {
	return exec.CommandContext(ctx, "nsenter", append([]string{"--net=" + b.namespaceFile, program}, args...)...)
}

// NodeCommand returns a command that runs on a node. It also works while the node is cut off from the network.
func (b *Bed) NodeCommand(ctx context.Context, n Node, program string, args ...string) *exec.Cmd {
	return b.scriptCommand(ctx, append([]string{"on", n.Name, program}, args...)...)
}

// Run runs a Bash script on a node and returns its output. The test fails if the script fails.
func (b *Bed) Run(t testing.TB, n Node, script string) string {
	t.Helper()
	return mustRun(t, b.NodeCommand(uncanceledContext(t), n, "bash", "-c", script))
}

// DockerHost returns the address of a node's Docker engine. The address works from this host, even while the node is
// cut off. In a Kubernetes bed, only the first node has an engine, which builds images and pushes them to Registry.
func (b *Bed) DockerHost(n Node) string { return "unix://" + b.path(n.Name+".sock") }

// Docker runs the docker command against a node's engine and returns its output. The test fails if the command fails.
func (b *Bed) Docker(t testing.TB, n Node, args ...string) string {
	t.Helper()
	return mustRun(t, exec.Command("docker", append([]string{"-H", b.DockerHost(n)}, args...)...))
}

// SharedFolder creates a folder that all nodes share and all users may write to. It returns the folder's path on the
// nodes and its path on this host.
func (b *Bed) SharedFolder(t testing.TB) (onNodes, onHost string) {
	t.Helper()
	onHost, err := os.MkdirTemp(b.path("shared"), "")
	must(t, err)
	must(t, os.Chmod(onHost, 0o777))
	return "/srv/shared/" + filepath.Base(onHost), onHost
}

// mustRun runs a command and returns its standard output without surrounding white space. The test fails if the command
// fails.
func mustRun(t testing.TB, cmd *exec.Cmd) string {
	t.Helper()

	var messages bytes.Buffer
	cmd.Stderr = &messages

	text, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s%s", cmd, err, text, &messages)
	}

	return string(bytes.TrimSpace(text))
}

// uncanceledContext returns a context that is still valid during the cleanup of a test.
func uncanceledContext(t testing.TB) context.Context { return context.WithoutCancel(t.Context()) }

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

//go:build e2e && soak && linux

package kubernetes

import (
	"fmt"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/e2e/clustertest"
	"github.com/roboconf/workbench/e2e/clustertest/story"
	"github.com/roboconf/workbench/e2e/hosttest"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/api"
)

func TestManager(t *testing.T) {
	bed := clustertest.NewKubernetes(t)
	run := func(name string, test func(site, *testing.T)) {
		t.Run(name, func(t *testing.T) { test(newSite(t, bed), t) })
	}
	run("a user with only the printed Role", site.leastRights)
	run("a first push that fails", site.failedInstall)
	run("secrets outlive destroy", site.keptSecrets)
	run("an upgrade", site.upgrade)
	run("its own node is drained", site.drained)
	run("an expired token, and an API server that is away", site.away)
	run("images from a registry", site.registry)
}

// user returns a user with an application of one machine, and their kubeconfig.
func (s site) user(t *testing.T, token, lines string) (*story.User, string) {
	kubeconfig := s.Kubeconfig(t, s.namespace, token)
	u := story.NewUser(t, s.Bed, story.Machines(t, "Small", 1, lines), "KUBECONFIG="+kubeconfig)
	u.AddEnvironment(t, "--on", "kubernetes")
	return u, kubeconfig
}

// pods returns the identities of the pods with a role.
func (s site) pods(t testing.TB, role string) (all []string) {
	for _, m := range s.list(t, "/pods?labelSelector=rbc.role="+role) {
		all = append(all, m.UID)
	}
	return all
}

func (s site) checkLeft(t *testing.T, wantVolumes, wantOthers int) {
	t.Helper()
	if volumes, others := s.left(t, ""); len(volumes) != wantVolumes || len(others) != wantOthers {
		t.Fatalf("there are %q and %q, want %d volumes and %d other objects", volumes, others, wantVolumes, wantOthers)
	}
}

func (s site) leastRights(t *testing.T) {
	u, _ := s.user(t, s.UserToken(), "")
	u.Fails(t, "roboconf env role", "push", "--yes")
	for document := range strings.SplitSeq(u.Run(t, "kind: Role", "env", "role", story.Environment), "---\n") {
		kind := regexp.MustCompile(`(?m)^kind: (\w+)`).FindStringSubmatch(document)[1]
		s.Do(t, "POST", s.path("/"+strings.ToLower(kind)+"s"), document)
	}

	s.Do(t, "POST", s.path("/rolebindings"), fmt.Sprintf(
		"{metadata: {name: users}, roleRef: {kind: Role, name: %s}, subjects: [{kind: User, name: %s}]}",
		s.list(t, "/roles")[0].Name, clustertest.User))

	const granted = 4 // objects of the administrator
	u.Run(t, "install the manager", "push", "--plan")
	s.checkLeft(t, 0, granted)
	u.Run(t, "", "push", "--yes")
	s.inManager(t, `test "$(id -u)" != 0`)
	u.Run(t, "", "shell", "/vm1", "--", "test", "!", "-e", "/var/run/secrets/kubernetes.io")
	u.Run(t, "", "destroy")
	s.checkLeft(t, 0, granted)
}

func (s site) failedInstall(t *testing.T) {
	u, _ := s.user(t, s.AdminToken(), "")
	const wrong = "kubernetes.manager.image = " + clustertest.Registry + "/none:1\nwait.creating = 15\n"
	u.Edit(t, story.TargetFile, "", wrong)
	u.Fails(t, "waiting for the image", "push", "--yes")
	u.Run(t, "", "destroy", "--volumes")
	s.checkLeft(t, 0, 0)
	u.Fails(t, "waiting for the image", "push", "--yes")
	u.Fails(t, "kubernetes.manager.image", "status")
	u.Edit(t, story.TargetFile, wrong, "kubernetes.manager.storage-class = "+clustertest.SharedClass+"\n")
	u.Run(t, "stays in the storage class", "push", "--yes")
}

func (s site) keptSecrets(t *testing.T) {
	u, _ := s.user(t, s.AdminToken(), "")
	u.Input = "letmein\n"
	u.Run(t, "", "secret", "set", "mail")
	u.Run(t, "", "push", "--yes")
	u.Run(t, "keeps its secrets", "destroy")
	s.checkLeft(t, 1, 0)
	u.Fails(t, "still has roboconf-", "env", "remove", story.Environment)
	u.Run(t, "", "push", "--yes")
	u.Run(t, "mail", "secret", "list")
	u.Run(t, "keeps its secrets", "destroy", "--volumes")
	s.checkLeft(t, 1, 0)
	u.Run(t, "", "destroy", "--volumes")
	s.checkLeft(t, 0, 0)
}

func (s site) upgrade(t *testing.T) {
	u, _ := s.user(t, s.AdminToken(), "")
	u.Run(t, "", "push", "--yes")

	before := u.Await(t, "the status", story.Started)
	machines := s.pods(t, "machine")
	u.Program = newerProgram(t, u.Program)
	u.Run(t, "copying roboconf", "push", "--yes")
	if now := u.Await(t, "the status", story.Started); now.Pid == before.Pid {
		t.Error("the former manager still runs")
	}

	const wrong = "engine.image = " + clustertest.Registry + "/none:1\n"
	u.Edit(t, story.TargetFile, "", wrong)
	u.Fails(t, "restoring the previous pod", "push", "--yes")
	u.Await(t, "the former manager", story.Started)

	manager := s.pods(t, "manager")
	u.Edit(t, story.TargetFile, wrong, "kubernetes.manager.memory = 600m\n")
	u.Run(t, "", "push", "--yes")
	if slices.Equal(manager, s.pods(t, "manager")) || !slices.Equal(machines, s.pods(t, "machine")) {
		t.Error("the manager must have a new pod, and the machine its former one")
	}

	u.Run(t, "", "fault", "evict", "/vm1") // the new pod asks for the former agent
	awaitMove(t, u, before)
}

// newerProgram copies the programs with a later time of their commit, which is a text in them.
func newerProgram(t *testing.T, program string) string {
	newer := t.TempDir() + "/roboconf"
	for _, suffix := range []string{"", "-agent"} {
		content, err := os.ReadFile(program + suffix)
		must(t, err)
		content = []byte(strings.ReplaceAll(string(content), "vcs.time=20", "vcs.time=21"))
		must(t, os.WriteFile(newer+suffix, content, 0o700))
	}

	return newer
}

func awaitMove(t *testing.T, u *story.User, before api.Status) {
	t.Helper()
	u.Await(t, "/vm1 at another address", func(st api.Status) bool {
		return story.Started(st) && story.Instance(st, "/vm1").Address != story.Instance(before, "/vm1").Address
	})
}

func (s site) drained(t *testing.T) {
	u, _ := s.user(t, s.AdminToken(), "data.machine.volumes: data:/data;\n")
	u.Edit(t, story.TargetFile, "", "kubernetes.storage-class = "+clustertest.SharedClass+"\n")
	s.Cordon(t, s.Nodes[0])
	u.Run(t, "", "push", "--yes")
	u.Run(t, "", "shell", "/vm1", "--", "touch", "/data/kept")

	before := u.Await(t, "the status", story.Started)
	s.Undrain(t, s.Nodes[0])
	s.Drain(t, s.Nodes[1])
	awaitMove(t, u, before)
	u.Run(t, "kept", "shell", "/vm1", "--", "ls", "/data")
}

func (s site) away(t *testing.T) {
	u, kubeconfig := s.user(t, s.AdminToken(), "")
	u.Run(t, "", "push", "--yes")

	before := slices.Concat(s.pods(t, "machine"), s.pods(t, "manager"))
	must(t, os.Rename(s.Kubeconfig(t, s.namespace, s.AccountToken(t, s.namespace, "default", -time.Hour)), kubeconfig))
	u.Fails(t, "has expired", "push", "--yes")
	must(t, os.Rename(s.Kubeconfig(t, s.namespace, s.AdminToken()), kubeconfig))
	s.StopAPIServer(t)
	u.Fails(t, "does not answer", "status")
	must(t, retry.Sleep(t.Context(), time.Minute))
	s.StartAPIServer(t)
	u.Await(t, "the status", story.Started)
	u.Run(t, "", "push", "--yes")
	if now := slices.Concat(s.pods(t, "machine"), s.pods(t, "manager")); !slices.Equal(before, now) {
		t.Errorf("the pods were %q, and are %q", before, now)
	}
}

// The engine of this host reaches the registry of the bed through a proxy.
func (s site) registry(t *testing.T) {
	images := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: clustertest.Registry})
	images.Transport = s.HTTPClient().Transport
	proxy := httptest.NewServer(images)
	defer proxy.Close()

	outside := proxy.Listener.Addr().String()
	packages, err := hosttest.SamplePackages("lamp") // the bed has built this image
	must(t, err)

	u, _ := s.user(t, s.AdminToken(), "data.machine.packages: "+strings.Join(packages, ", ")+";\n")
	u.Fails(t, "set engine.registry", "image", "push", story.Environment)
	u.Edit(t, story.TargetFile, "", "engine.registry = "+outside+"/team\n")

	said := strings.Fields(u.Run(t, outside, "image", "push", story.Environment))
	must(t, exec.Command("docker", "image", "rm", said[len(said)-1]).Run())
	u.Edit(t, story.TargetFile, outside, clustertest.Registry)
	u.Run(t, "", "push", "--yes")
	u.Run(t, "", "drift")
	if pods := s.Do(t, "GET", s.path("/pods"), ""); !strings.Contains(string(pods), clustertest.Registry+"/team/") {
		t.Errorf("no pod has the image: %s", pods)
	}
}

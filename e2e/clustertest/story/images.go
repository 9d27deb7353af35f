//go:build linux

package story

import (
	"cmp"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/roboconf/workbench/e2e/clustertest"
	"github.com/roboconf/workbench/internal/testing/clitest"
	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/api"
)

const (
	frontImage      = clustertest.Registry + "/front:1"
	frontInstance   = "instance of FrontVM {\nname: front;\ninstance of Front {\nname: front;\n}\n}\n"
	storeRecipe     = "graph/Store/recipe.properties"
	storeDockerfile = "../store/Dockerfile"
)

// imagesProject has the files of a project with two images. The front is a pulled image with a single file, and
// forwards connections to the store. The store is built from a Dockerfile with busybox. It listens on a different
// address than it should, so its agent relays its web port.
var imagesProject = map[string]string{
	"store.env": "API_TOKEN=sealed-value\n",
	"front/Dockerfile": "FROM scratch\nCOPY busybox /nc\n" +
		`CMD ["/nc", "-ll", "-p", "8090", "-e", "/nc", "files", "8080"]`,
	"store/Dockerfile": `FROM scratch
COPY busybox /bin/busybox
RUN ["/bin/busybox", "sh", "-c", "busybox --install -s /bin && mkdir /data /root /tmp && chown 1000 /data"]
USER 1000
WORKDIR /data
ENV VERSION=first
CMD echo $VERSION $(id -u) $PWD $(hostname) $API_TOKEN >>log && exec httpd -f -p 127.0.0.1:5000
`,
	"roboconf/descriptor/application.properties": "name = images\nversion = 1.0\ndsl-id = roboconf-1.0\n" +
		"graph-entry-point = main.graph\ninstance-entry-point = main.instances\n",
	"roboconf/graph/main.graph": "FrontVM {\ninstaller: target;\nchildren: Front;\n}\n" +
		"StoreVM {\ninstaller: target;\nchildren: Store;\n}\n" +
		"Front {\ninstaller: script;\nexports: port = 8090;\n}\nStore {\ninstaller: script;\nexports: port = 8080;\n}\n",
	"roboconf/instances/main.instances": frontInstance +
		"instance of StoreVM {\nname: store;\ninstance of Store {\nname: store;\n}\n}\n",
	"roboconf/graph/Front/recipe.properties": "image = " + frontImage + "\nports = 8091:8090\nstop-signal = SIGKILL\n",
	"roboconf/" + storeRecipe: "build = store\nvolumes = data:/data\n" +
		"aliases = files\nenv-files = store.env\nweb = 8080\n",
}

// ImageFacts tells Images what differs between the orchestrators.
type ImageFacts struct {
	// Port is a regular expression for the published port of the front, and Hostname is one for the host name of the
	// store.
	Port, Hostname string
	// Workloads returns the text of the orchestrator's objects that name the images.
	Workloads func() string
	// Addresses counts the public addresses that outlast machines. It is nil if the orchestrator has no such addresses.
	Addresses func() int
}

// Images tests a project with two images, from its first push to roboconf destroy. The Docker engine of the first node
// builds the images.
func Images(t *testing.T, c Cluster, f ImageFacts) {
	project := clitest.Folder(t, imagesProject)
	builder := c.Bed.Nodes[0]
	busybox, err := os.ReadFile("/bin/busybox")
	for _, folder := range []string{"front", "store"} {
		if err := cmp.Or(err, os.WriteFile(filepath.Join(project, folder, "busybox"), busybox, 0o755)); err != nil {
			t.Fatal(err)
		}
	}
	c.Bed.Docker(t, builder, "build", "--tag", frontImage, filepath.Join(project, "front"))
	c.Bed.Docker(t, builder, "push", frontImage)
	c.Env = append([]string{"DOCKER_HOST=" + c.Bed.DockerHost(builder)}, c.Env...)
	s := &story{Cluster: c, User: c.newUser(t, filepath.Join(project, "roboconf"))}
	s.Fails(t, storeRecipe+":1: the key build needs a registry", "push", "--yes")
	s.Edit(t, TargetFile, "", "engine.registry = "+clustertest.Registry+"/team\n")

	output := s.Run(t, "pushing "+clustertest.Registry+"/team/roboconf-images.store", "push", "--yes")
	s.pageURL = strings.TrimSpace(regexp.MustCompile(`http://\S+:` + f.Port + `/\n$`).FindString(output))
	if !strings.Contains(output, "of /store: new") || s.pageURL == "" {
		t.Fatalf("the push lacks the volume or the address:\n%s", output)
	}
	s.checkStarts(t, f.Hostname, "first")
	if all := f.Workloads(); !strings.Contains(all, frontImage+"@sha256:") {
		t.Errorf("the pulled image has no digest: %s", all)
	}

	s.Edit(t, storeRecipe, "data:/data", "data:/data:subpath=rows")
	s.Fails(t, storeRecipe+":2: the key volumes mounts", "push", "--yes")
	s.Edit(t, storeRecipe, "data:/data:subpath=rows", "data:/data, ./front:/front")
	s.Edit(t, storeDockerfile, "first", "second")
	s.askForIsolation(t)
	if plan := s.Run(t, "", "push", "--plan"); strings.Contains(plan, "outside of volumes") {
		t.Errorf("the store has only written to its volume, but the plan is:\n%s", plan)
	}
	s.planAndApply(t)
	log := s.checkStarts(t, f.Hostname, "first", "second")
	s.Run(t, "No drift", "drift")
	s.Run(t, log, "shell", "/store", "--", "cat", "/data/log")
	s.Run(t, "FROM scratch", "shell", "/store", "--", "cat", "/front/Dockerfile")
	s.Run(t, log, "exec", "/store", "--", "cat", "/data/log")

	s.Run(t, "0000000000000000", "exec", "/store", "--", "grep", "CapBnd", "/proc/self/status")

	if f.Addresses != nil {
		s.checkAddress(t, f)
	}

	s.Edit(t, storeDockerfile, "CMD ", "CMD echo no $((6 * 7)) here >&2; exit 3; ")
	plan := s.Run(t, "its image changed", "push", "--plan")
	output = s.Fails(t, "no 42 here", "push", "--apply",
		regexp.MustCompile(`--apply (\w+)`).FindStringSubmatch(plan)[1])
	if !strings.Contains(output, "exited with code 3") {
		t.Errorf("the push lacks the exit code:\n%s", output)
	}

	domain := s.Await(t, "the status", func(st api.Status) bool { return st.Running }).Domain
	s.Run(t, "", "destroy", "--volumes")
	s.checkLeftovers(t, domain, 0)
}

// askForIsolation gives the store a network of its own and no capabilities, and allows the cluster to weaken that. The
// name by which the front calls the store becomes an alias in that network.
func (s *story) askForIsolation(t *testing.T) {
	s.Edit(t, storeRecipe, "aliases = files", "networks = back\nnetwork.back = alias=files\ncap-drop = ALL")
	s.Fails(t, "run in the one network of the cluster", "push", "--yes")
	s.Run(t, "instead of the networks back", "trust", "add")
}

// checkAddress checks that the front keeps its public address when it is replaced. It then removes the front, and
// checks that the address is removed too.
func (s *story) checkAddress(t *testing.T, f ImageFacts) {
	s.Edit(t, "graph/Front/recipe.properties", "8091:8090", "8091:8090, 8092:8092")
	s.planAndApply(t)
	s.checkStarts(t, f.Hostname, "first", "second")

	before := f.Addresses()
	s.Edit(t, "instances/main.instances", frontInstance, "")
	s.planAndApply(t)
	wait.True(t, "the removal of the address", func() bool { return f.Addresses() == before-1 })
}

// checkStarts requests the log of the store through the front, without retrying, and returns it. The log must have one
// line for each of the versions.
func (s *story) checkStarts(t *testing.T, hostname string, versions ...string) (log string) {
	t.Helper()

	rest := " 1000 /data " + hostname + " sealed-value\n"
	want := regexp.MustCompile("^" + strings.Join(versions, rest) + rest + "$")
	log, err := s.fetchText(t.Context(), http.MethodGet, s.pageURL+"log", "")
	if err != nil || !want.MatchString(log) {
		t.Fatalf("the log is %q, not %s: %v", log, want, err)
	}

	return log
}

//go:build linux

package story

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/e2e/clustertest"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/internal/testing/clitest"
	"github.com/roboconf/workbench/internal/testing/testenv"
)

const (
	webDockerfile = "../web/Dockerfile"
	webRecipe     = "graph/Web/recipe.properties"
)

// uploadsProject has a web server that records each of its starts among its uploads, and a reader of those uploads. The
// image of the reader lacks that folder, and the web server also has a volume that only its image names.
var uploadsProject = map[string]string{
	"web/Dockerfile": `FROM scratch
COPY busybox /bin/busybox
RUN ["/bin/busybox", "--install", "-s", "/bin"]
RUN mkdir -p /app/uploads /app/logs && echo seed >/app/uploads/starts && chown -R 1000 /app
USER 1000
WORKDIR /app
VOLUME /app/logs
ENV VERSION=first
CMD trap exit TERM; echo $VERSION | tee -a logs/starts >>uploads/starts; httpd -f -p 8080 & wait
`,
	"reader/Dockerfile": `FROM scratch
COPY busybox /bin/busybox
RUN ["/bin/busybox", "--install", "-s", "/bin"]
CMD trap exit TERM; sleep 100000 & wait
`,
	"roboconf/descriptor/application.properties": "name = uploads\nversion = 1.0\ndsl-id = roboconf-1.0\n" +
		"graph-entry-point = main.graph\ninstance-entry-point = main.instances\n",
	"roboconf/graph/main.graph": "WebVM {\ninstaller: target;\nchildren: Web;\n}\n" +
		"ReaderVM {\ninstaller: target;\nchildren: Reader;\n}\n" +
		"Web {\ninstaller: script;\nexports: port = 8080;\n}\nReader {\ninstaller: script;\n}\n",
	"roboconf/" + instancesFile:               "instance of WebVM {\nname: web;\ninstance of Web {\nname: web;\n}\n}\n",
	"roboconf/" + webRecipe:                   "build = web\nvolumes = uploads:/app/uploads\nports = 8092:8080\n",
	"roboconf/graph/Reader/recipe.properties": "build = reader\nvolumes = uploads:/files:ro\n",
}

const readerInstance = "instance of ReaderVM {\nname: reader;\ninstance of Reader {\nname: reader;\n}\n}\n"

// newUploadsStory returns a story about uploadsProject, whose images the engine of the first node builds.
// sharedStorage replaces the shared storage that env add has found.
func newUploadsStory(t testing.TB, c Cluster, sharedStorage string) *story {
	project := clitest.Folder(t, uploadsProject)
	busybox, err := os.ReadFile("/bin/busybox")
	if err != nil {
		t.Fatal(err)
	}

	for _, folder := range []string{"web", "reader"} {
		if err := os.WriteFile(filepath.Join(project, folder, "busybox"), busybox, 0o755); err != nil {
			t.Fatal(err)
		}
	}

	c.Env = append([]string{"DOCKER_HOST=" + c.Bed.DockerHost(c.Bed.Nodes[0])}, c.Env...)
	c.Target += "\nengine.registry = " + clustertest.Registry + "/team"

	s := &story{Cluster: c, User: c.newUser(t, filepath.Join(project, "roboconf"))}

	file := filepath.Join(s.Dir, TargetFile)
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}

	found := regexp.MustCompile(`(?m)^kubernetes.shared-storage-class.*`)
	clitest.Write(t, file, found.ReplaceAllString(string(text), "")+sharedStorage+"\n")

	return s
}

// SharingFacts tells Sharing what to expect of an orchestrator and its storage.
type SharingFacts struct {
	// SharedStorage has the lines of the target that name storage for all nodes. It is "" for none.
	SharedStorage string
	// SharesPorts is true if the next version gets requests from the published port before the previous one stops.
	SharesPorts bool
}

// Sharing tests a volume that goes from one user to two and back, and the updates of its writer.
func Sharing(t *testing.T, c Cluster, f SharingFacts) {
	s := newUploadsStory(t, c, f.SharedStorage)
	s.Run(t, "", "trust", "add")
	output := s.Run(t, "", "push", "--yes")
	s.pageURL = regexp.MustCompile(`http://\S+/`).FindString(output)

	s.Edit(t, instancesFile, "", readerInstance)
	output = s.Run(t, "", "push", "--yes")
	if strings.Contains(output, "share the volume uploads, so they run on one node") != (f.SharedStorage == "") {
		t.Errorf("the plan is wrong about the node:\n%s", output)
	}

	st := s.Await(t, "the status", Started)
	web := Instance(st, "/web").Node
	if reader := Instance(st, "/reader").Node; f.SharedStorage == "" && (web == "" || web != reader) {
		t.Errorf("the users of the volume are on %q and %q", web, reader)
	}

	s.Run(t, "seed\nfirst\n", "exec", "/reader", "--", "cat", "/files/starts")
	s.Fails(t, "Read-only file system", "exec", "/reader", "--", "touch", "/files/new")

	// The program has written nothing that would be lost, so the update needs no approval. It starts once.
	s.Edit(t, webDockerfile, "first", "second")
	stop := func() {}
	if f.SharesPorts {
		stop = s.keepRequesting(t, s.pageURL+"uploads/starts")
	}

	s.Run(t, "", "push", "--yes", "--upgrade")
	stop()

	s.checkFile(t, "uploads/starts", "seed\nfirst\nsecond\n")
	s.checkFile(t, "logs/starts", "first\nsecond\n")
	s.Run(t, "No drift", "drift")

	s.Edit(t, instancesFile, readerInstance, "")
	s.Edit(t, webDockerfile, "second", "third")
	s.Run(t, "", "exec", "/web", "--", "sh", "-c", "touch notes.txt; echo rows >uploads/shop.sqlite3")
	s.Fails(t, "its program has written /app/notes.txt", "push", "--yes", "--upgrade")
	if f.SharesPorts {
		s.Run(t, "the database /app/uploads/shop.sqlite3 must not have two writers", "push", "--plan")
	}

	s.planAndApply(t)
	s.checkFile(t, "uploads/starts", "seed\nfirst\nsecond\nthird\n")
}

// checkFile reads a file of the web server.
func (s *story) checkFile(t *testing.T, file, want string) {
	t.Helper()

	if got := s.Run(t, "", "exec", "/web", "--", "cat", file); got != want {
		t.Fatalf("%s has %q, want %q", file, got, want)
	}
}

// keepRequesting requests an address until stop is called. No request may fail.
func (s *story) keepRequesting(t *testing.T, address string) (stop func()) {
	testenv.NoRetry(t)

	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	served := 0

	go func() {
		defer close(done)

		for ; retry.Sleep(ctx, 50*time.Millisecond) == nil; served++ {
			if _, err := s.fetchText(t.Context(), http.MethodGet, address, ""); err != nil && ctx.Err() == nil {
				t.Errorf("a request failed: %v", err)
			}
		}
	}()

	stop = func() {
		cancel()
		<-done
		t.Logf("%d requests", served)
	}
	t.Cleanup(stop)

	return stop
}

// PlainUpdate updates a workload without Roboconf to an image, and returns when its previous container is gone. The
// first call creates the workload.
type PlainUpdate func(b *testing.B, image string)

// BenchmarkUpdate compares an update of a web server with that of a plain workload. Both get an image that has been
// built and pushed before, and that no node has yet. withVolume gives the server its upload folder.
func BenchmarkUpdate(b *testing.B, c Cluster, sharedStorage string, withVolume bool, updatePlain PlainUpdate) {
	s := newUploadsStory(b, c, sharedStorage)
	s.Edit(b, webDockerfile, "VOLUME /app/logs\n", "")
	s.Edit(b, webDockerfile, "echo $VERSION | tee -a logs/starts >>uploads/starts; ", "")
	if !withVolume {
		s.Edit(b, webRecipe, "volumes = uploads:/app/uploads\n", "")
	}

	buildPlain := func(version string) string {
		image := clustertest.Registry + "/plain:" + version
		c.Bed.Docker(b, c.Bed.Nodes[0], "build", "--label", "plain", "--tag", image, filepath.Join(s.Dir, "../web"))
		c.Bed.Docker(b, c.Bed.Nodes[0], "push", image)
		return image
	}

	s.Run(b, "", "push", "--yes")
	updatePlain(b, buildPlain("first"))

	var ours, plain []float64
	version := "first"
	for b.Loop() {
		next := fmt.Sprint("round", len(ours))
		s.Edit(b, webDockerfile, "VERSION="+version, "VERSION="+next)
		version = next

		image := buildPlain(version)
		s.Run(b, "", "push", "--plan") // This builds the image.

		start := time.Now()
		output := s.Run(b, "", "push", "--yes", "--upgrade")
		ours = append(ours, time.Since(start).Seconds())

		start = time.Now()
		updatePlain(b, image)
		plain = append(plain, time.Since(start).Seconds())

		if len(ours) == 1 {
			b.Log(output)
		}
	}

	b.Logf("seconds with Roboconf: %.1f, without: %.1f", ours, plain)
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(median(ours), "s/update")
	b.ReportMetric(median(plain), "s/plain")
	b.ReportMetric(median(ours)/median(plain), "ratio")
}

func median(values []float64) float64 { return slices.Sorted(slices.Values(values))[len(values)/2] }

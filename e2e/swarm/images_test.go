//go:build e2e && linux

package swarm_test

import (
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/e2e/clustertest"
	"github.com/roboconf/workbench/e2e/clustertest/story"
	"github.com/roboconf/workbench/internal/clitest"
	"github.com/roboconf/workbench/internal/wait"
)

const (
	frontImage  = clustertest.Registry + "/front:1"
	storeRecipe = "graph/Store/recipe.properties"
)

// imagesProject has a pulled image with one file, which passes connections on to a built one with busybox.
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
CMD echo $VERSION $(id -u) $PWD $(hostname) $API_TOKEN >>log && exec httpd -f -p 8080
`,
	"roboconf/descriptor/application.properties": "name = images\nversion = 1.0\ndsl-id = roboconf-1.0\n" +
		"graph-entry-point = main.graph\ninstance-entry-point = main.instances\n",
	"roboconf/graph/main.graph": "FrontVM {\ninstaller: target;\nchildren: Front;\n}\n" +
		"StoreVM {\ninstaller: target;\nchildren: Store;\n}\n" +
		"Front {\ninstaller: script;\nexports: port = 8090;\n}\nStore {\ninstaller: script;\nexports: port = 8080;\n}\n",
	"roboconf/instances/main.instances": "instance of FrontVM {\nname: front;\ninstance of Front {\nname: front;\n}\n}\n" +
		"instance of StoreVM {\nname: store;\ninstance of Store {\nname: store;\n}\n}\n",
	"roboconf/graph/Front/recipe.properties": "image = " + frontImage + "\nports = 8091:8090\nstop-signal = SIGKILL\n",
	"roboconf/" + storeRecipe: "build = store\nvolumes = data:/data\n" +
		"aliases = files\nenv-files = store.env\n",
}

func (b bed) images(t *testing.T) {
	project := clitest.Folder(t, imagesProject)
	busybox, err := os.ReadFile("/bin/busybox")
	must(t, err)
	for _, folder := range []string{"front", "store"} {
		must(t, os.WriteFile(filepath.Join(project, folder, "busybox"), busybox, 0o755))
	}
	b.Docker(t, b.manager, "build", "--tag", frontImage, filepath.Join(project, "front"))
	b.Docker(t, b.manager, "push", frontImage)
	u := b.user(t, b.DockerHost(b.manager), filepath.Join(project, "roboconf"))
	u.Edit(t, story.TargetFile, "publish = none", "publish = host")
	u.Fails(t, storeRecipe+":1: the key build needs a registry", "push", "--yes")
	u.Edit(t, story.TargetFile, "", "engine.registry = "+clustertest.Registry+"/team\n")

	const first = "first 1000 /data store sealed-value\n"
	said := u.Run(t, "pushing "+clustertest.Registry+"/team/roboconf-images.store", "push", "--yes")
	if !strings.Contains(said, "of /store: new") || !strings.HasSuffix(said, ":8091/\n") {
		t.Errorf("the push lacks the volume or the address:\n%s", said)
	}
	b.awaitLog(t, first)
	running := b.Docker(t, b.manager, "service", "ls", "--quiet", "--filter=name=images-front")
	if image := b.Docker(t, b.manager, "service", "inspect", running); !strings.Contains(image, frontImage+"@sha256:") {
		t.Errorf("the pulled image has no digest: %s", image)
	}

	u.Edit(t, storeRecipe, "data:/data", "data:/data, ./front:/front")
	u.Fails(t, storeRecipe+":2: the key volumes mounts", "push", "--yes")
	u.Edit(t, storeRecipe, ", ./front:/front", "")
	u.Edit(t, "../store/Dockerfile", "first", "second")
	plan := u.Run(t, "its image changed", "push", "--plan")
	u.Run(t, "", "push", "--apply", regexp.MustCompile(`--apply (\w+)`).FindStringSubmatch(plan)[1])
	b.awaitLog(t, first+strings.Replace(first, "first", "second", 1))
	u.Run(t, "no drift", "drift")
	u.Run(t, first, "shell", "/store", "--", "cat", "/data/log")

	u.Run(t, "", "destroy", "--volumes")
	if left := b.objects(t, "roboconf-"+story.Environment); left != nil {
		t.Errorf("destroy has left %q", left)
	}
}

// awaitLog waits until the front serves what the store has written at its starts.
func (b bed) awaitLog(t *testing.T, want string) {
	t.Helper()
	client, got := b.HTTPClient(), ""
	client.Timeout = 3 * time.Second
	defer func() { t.Logf("the log has %q", got) }()
	wait.True(t, "the log "+want, func() bool {
		answer, err := client.Get("http://" + b.manager.Address + ":8091/log")
		if err != nil {
			got = err.Error()
			return false
		}
		defer answer.Body.Close()
		text, _ := io.ReadAll(answer.Body) // then it differs
		got = string(text)
		return got == want
	})
}

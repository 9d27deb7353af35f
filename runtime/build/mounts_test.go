package build

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"testing"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/model"
)

func unseen(t *testing.T, volumes string) *fixture {
	f := newFixture(t, texts{"web": "image = a\nvolumes = " + volumes}, texts{
		".gitignore": "*.key\n", "src/a.py": "a", "src/a.key": "secret", "src/.env": "A=secret", "up/.gitkeep": "",
		"[$a].conf": "a",
	})
	f.SeesFiles = func(context.Context, string, string) (bool, error) { return false, nil }
	return f
}

func TestMountsOnAnEngineThatDoesNotSeeTheProject(t *testing.T) {
	f := unseen(t, "./src:/app, ./data:/data, ./up:/up:ro, ./[$$a].conf:/a.conf:ro, /srv:/srv")
	f.engine.config.User = "app"
	f.engine.inspect = func(b docker.Build) {
		names, _ := fs.Glob(os.DirFS(b.Context), "*/*")
		same(t, "the files", names, []string{"src/a.py"})

		same(t, "the Dockerfile", b.Text, `FROM a
USER 0
RUN ["rm","-rf","--","/app"]
USER app
COPY --chown=app ["[[]\\$a].conf","/a.conf"]
COPY --chown=app ["src","/app"]
COPY --chown=app [".roboconf-empty","/data"]
COPY --chown=app [".roboconf-empty","/up"]
`)
	}

	lock := f.lock()
	web := lock.Components["web"]
	for target, want := range (texts{
		"/app": "", "/a.conf": "", "/data": "project-data:/data", "/up": "project-up:/up:ro", "/srv": "/srv:/srv",
	}) {
		same(t, target, web.Properties[model.DockerMountPrefix+target], want)
	}

	same(t, "the notes", len(lock.Notes), 4)
	same(t, "the second lock", f.lock(), lock)
	same(t, "the builds", len(f.engine.builds), 1)
}

func TestAnIgnoredFileIsNotCopiedIntoAnImage(t *testing.T) {
	f := unseen(t, "./src/a.key:/a.key")
	if _, err := Run(t.Context(), f.engine, f.Request); !strings.Contains(fmt.Sprint(err), "git lacks it") {
		t.Error(err)
	}
}

func TestAReleaseHasTheMountedCodeAndNoDataOfTheLab(t *testing.T) {
	recipes := texts{"web": "image = a\nvolumes = ./src:/app, ./uploads:/up, ./pg:/pg"}
	f := newFixture(t, recipes, texts{"src/a.py": "a", "src/db.sqlite3": "lab", "uploads/a.png": "lab", "pg/1": "lab"})
	f.Environment = "prod"
	f.CopiesMounts = true
	f.engine.config.Volumes = []string{"/pg"}

	f.engine.inspect = func(b docker.Build) {
		names, _ := fs.Glob(os.DirFS(b.Context), "*/*")
		same(t, "the files", names, []string{"src/a.py"})
		_, labels, _ := strings.Cut(b.Text, "LABEL ")
		same(t, "the labels", labels, "roboconf.keep-files=true roboconf.writable=\"/app\"\n")
	}

	web := f.lock().Components["web"]
	for target, want := range (texts{"/app": "", "/up": "project-uploads:/up", "/pg": "project-pg:/pg"}) {
		same(t, target, web.Properties[model.DockerMountPrefix+target], want)
	}
}

func TestAClusterWarnsOfAWritableCopy(t *testing.T) {
	for mount, want := range map[string]bool{"./src:/app": true, "./src:/app:ro": false} {
		f := newFixture(t, texts{"web": "image = a\nvolumes = " + mount}, texts{"src/a.py": "a"})
		f.Environment = "prod"
		f.CopiesMounts = true
		f.LosesWrites = true
		same(t, mount, strings.Contains(fmt.Sprint(f.lock()), "ends with its container"), want)
	}
}

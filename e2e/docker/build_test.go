//go:build e2e

package docker_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/docker"
)

// dockerfileProject is a folder with a Dockerfile on the base image of machines.
type dockerfileProject struct {
	t       *testing.T
	builder *docker.Builder
	dir     string
	name    string // of its images
}

func newDockerfileProject(t *testing.T, name string) dockerfileProject {
	return dockerfileProject{
		t, &docker.Builder{Engine: connect(t)}, t.TempDir(), fmt.Sprintf("roboconf/test-%s-%d", name, os.Getpid()),
	}
}

func (p dockerfileProject) write(name, text string) {
	file := filepath.Join(p.dir, name)
	if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(file, []byte(text), 0o644)); err != nil {
		p.t.Fatal(err)
	}
}

func (p dockerfileProject) tag(id string) string { return p.name + ":lab-" + id[len("sha256:"):][:12] }

func (p dockerfileProject) build(instructions string, tags ...string) (string, error) {
	base, err := p.builder.Prepare(p.t.Context(), docker.Base(), nil)
	if err != nil {
		p.t.Fatal(err)
	}

	p.write("Dockerfile", "FROM "+base+"\n"+instructions)

	q := docker.Build{
		Context:    p.dir,
		Dockerfile: filepath.Join(p.dir, "Dockerfile"),
		Hidden:     []string{filepath.Join(p.dir, "roboconf")},
	}

	return p.builder.Build(p.t.Context(), q, func(id string) []string {
		tags = append(tags, p.tag(id))
		p.t.Cleanup(func() {
			for _, tag := range tags { // a test may have removed it
				_, _ = p.builder.Client().ImageRemove(context.Background(), tag, client.ImageRemoveOptions{
					PruneChildren: true,
				})
			}
		})

		return tags
	}, nil)
}

func TestABuildSeesTheProjectWithoutItsModel(t *testing.T) {
	for name, path := range map[string]string{"command": os.Getenv("PATH"), "api": t.TempDir()} {
		t.Run(name, func(t *testing.T) {
			p := newDockerfileProject(t, name)
			t.Setenv("PATH", path)
			for _, file := range []string{"page", "ignored", "roboconf/model"} {
				p.write(file, p.name)
			}

			p.write(".dockerignore", "ignored\n.dockerignore\n")

			first, err := p.build("COPY . /app\n")
			if err != nil {
				t.Fatal(err)
			}

			if got := run(t, p.builder.Engine, first, "ls", "-A", "/app"); got != "Dockerfile\npage\n" {
				t.Errorf("the image has %q", got)
			}

			p.write("roboconf/model", "changed")
			if again, err := p.build("COPY . /app\n"); again != first {
				t.Errorf("after an edit of the model: %s, not %s; %v", again, first, err)
			}

			_, err = p.build("ENV A=b\nRUN echo why$A; exit 3\n")
			failed, ok := errors.AsType[*docker.BuildError](err)
			if !ok || failed.Line != 3 || !slices.Contains(failed.Output, "whyb") {
				t.Errorf("a failing step: %#v", err)
			}

			second, err := p.build("ENV A=" + p.name + "\n")
			if err = errors.Join(err, p.builder.KeepTags(t.Context(), 1, p.name+":lab-")); err != nil {
				t.Fatal(err)
			}

			if kept, _ := p.builder.Has(t.Context(), p.tag(second)); !kept {
				t.Error("the newest tag is gone")
			}
		})
	}
}

func TestPackagesKeepTheVariablesAndFollowTheirBase(t *testing.T) {
	t.Parallel()

	p := newDockerfileProject(t, "env")
	e := p.builder.Engine

	own := p.name + ":own"
	if _, err := p.build(`ENV PATH=/opt/bin:$PATH ODD='a "b" $c \d'`+"\n", own); err != nil {
		t.Fatal(err)
	}

	i := docker.MachineImage(own, []string{"bash"})
	forget(t, e, i.Tag)
	if _, err := e.Prepare(t.Context(), i, nil); err != nil {
		t.Fatal(err)
	}

	got := run(t, e, i.Tag, "sh", "-c", `printf '%s\n' "$ODD" "$PATH"`)
	if !strings.HasPrefix(got, `a "b" $c \d`+"\n/opt/bin:") {
		t.Errorf("its variables are %q", got)
	}

	if _, current, err := e.ImageID(t.Context(), i); !current {
		t.Errorf("it is not current: %v", err)
	}

	if _, err := p.build("ENV OTHER="+p.name+"\n", own); err != nil {
		t.Fatal(err)
	}

	if id, current, err := e.ImageID(t.Context(), i); current || id == "" {
		t.Errorf("after another base: %q, current %v, %v", id, current, err)
	}
}

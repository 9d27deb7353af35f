package imaging

import (
	"bytes"
	"context"
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/cmd/roboconf/internal/saves"
	"github.com/roboconf/workbench/internal/gitfiles"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/build"
	"github.com/roboconf/workbench/runtime/build/route"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/patch"
)

// sourceCollector copies the source files that a command has generated in the container of an instance into the
// project.
type sourceCollector struct {
	*lab
	streams                      cli.Streams
	instance, container, project string
	route                        *route.Route // nil if the container has no sources of the project
}

// CollectGenerated must be called before a command runs in an instance, and finish afterwards. If the command ran in a
// lab, finish copies the source files that were written in the meantime into the project.
func CollectGenerated(
	ctx context.Context, s cli.Streams, h *reach.Host, d reach.Deployed, instance string,
) (finish func(ran bool)) {
	if d.Environment != "" || d.Remote != nil || d.Manager != nil || d.Source == "" || !build.MayHaveImages(d.Source) {
		return func(bool) {}
	}

	b := Build{Host: h, Dir: d.Source, Progress: func(i18n.Text) {}}
	g := sourceCollector{lab: &lab{Build: b, client: d.Client}, streams: s, instance: instance}
	ctx, cancel := context.WithCancel(ctx)
	began := time.Now()

	found := make(chan error, 1)
	go func() { found <- g.findRoute(ctx) }()
	return func(ran bool) {
		defer cancel()
		defer time.AfterFunc(20*time.Second, cancel).Stop()
		defer g.Close()

		err := <-found

		if !ran {
			return
		}

		if err == nil && g.route != nil {
			err = g.collect(ctx, began)
		}
		if err != nil && !errors.Is(err, errNoContainers) {
			s.Notify("files written by the command may exist only in the container: %s", err)
		}
	}
}

// findRoute looks up the container of the instance and the route of its sources, and stores them in g.
func (g *sourceCollector) findRoute(ctx context.Context) error {
	t, err := template.Read(g.Dir)
	if !HasImages(t) {
		return err
	}

	q := g.newRequest(t)
	machines, _, err := g.Machines(ctx)
	for _, r := range build.Routes(q) {
		runs := func(i saves.Instance) bool { return i.Path == g.instance && i.Component == r.Component }
		for _, m := range machines {
			if r.Flow != nil && slices.ContainsFunc(m.Instances, runs) {
				g.route = r
				g.container = m.Container
				g.project = q.Project
			}
		}
	}

	return err
}

// collect copies the source files that were written in the container after the given time into the project. It skips
// files that git ignores.
func (g *sourceCollector) collect(ctx context.Context, since time.Time) error {
	names := map[string]string{} // names in the project, by path in the container
	ignored := sync.OnceValues(func() (func(string) bool, error) { return gitfiles.Ignored(ctx, g.project) })
	var unknown error
	files, err := g.engine.WrittenSince(ctx, g.container, since, func(place string) bool {
		file, ok := g.route.SourceOf(place)
		name, inside := route.Inside(g.project, file)
		if !ok || !inside {
			return false
		}

		ignores, err := ignored()
		names[place] = name
		unknown = err

		return err == nil && !ignores(name)
	})

	var saved []patch.File
	for _, f := range files {
		switch created, err := createSource(g.project, names[f.Path], f); {
		case err != nil:
			g.streams.Notify("%s was written only in the container: %s; to get it: roboconf exec %s -- cat %q",
				names[f.Path], err, g.instance, f.Path)
			continue
		case created:
			g.streams.Notify("copied %s into the project", names[f.Path])
		}
		saved = append(saved, f)
	}

	if saved != nil { // the agent adopts them; if that fails, they merely continue to count as data
		if conn, err := g.Open(ctx, g.container); err == nil {
			_, _ = conn.Apply(ctx, saved)
			_ = conn.Close()
		}
	}

	return errors.Join(err, unknown)
}

// createSource creates a file in a project, unless an identical file exists. It never replaces a file, and never
// follows a link.
func createSource(project, name string, f patch.File) (created bool, err error) {
	root, err := os.OpenRoot(project)
	if err != nil {
		return false, err
	}
	defer root.Close()

	for part := name; part != path.Dir(part); part = path.Dir(part) {
		if info, err := root.Lstat(part); err == nil && !info.IsDir() && !info.Mode().IsRegular() {
			return false, i18n.Errorf("%s is a link or a special file", part)
		}
	}

	if err := root.MkdirAll(filepath.Dir(name), 0o777); err != nil {
		return false, err
	}

	out, err := root.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, f.Mode|0o600)
	if errors.Is(err, fs.ErrExist) {
		if has, err := root.ReadFile(name); err != nil || bytes.Equal(has, f.Content) {
			return false, err
		}
		return false, i18n.Errorf("the project has a different version")
	} else if err != nil {
		return false, err
	}

	_, err = out.Write(f.Content)
	if err = errors.Join(err, out.Close()); err != nil {
		return false, errors.Join(err, root.Remove(name))
	}

	return true, nil
}

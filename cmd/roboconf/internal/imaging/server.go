package imaging

import (
	"context"
	"errors"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/docker/transfer"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/platform/container"
)

// isForRemoteServer reports whether the environment runs on one server that is not this host.
func (b Build) isForRemoteServer() bool {
	e, _ := environment.Read(b.Dir, b.Environment) // the plan reports invalid files
	return e.OneServer() && (b.To.Remote != nil || b.To.Manager != nil)
}

// chooseEngineForServer returns the engine that builds for an environment on one server. This is the engine of this
// host if it has the same CPU architecture. Otherwise the server builds, and builds is false until the server is
// prepared.
func (b Build) chooseEngineForServer(ctx context.Context) (from docker.Discovery, builds bool, err error) {
	from = docker.HostDiscovery()

	if b.To.Remote == nil {
		return from, true, nil
	}

	theirs, err := b.To.Remote.Processor(ctx)
	if err != nil {
		return from, false, err
	}

	own := ""
	err = withEngine(ctx, func(e *docker.Engine) (err error) {
		own, err = e.Processor(ctx)
		return err
	})

	reason := i18n.Textf("its architecture is %s, while this host's is %s", theirs, own)
	if err != nil {
		reason = i18n.FromError(err)
	} else if own == theirs || theirs == "" {
		return from, true, nil
	}

	b.Progress(i18n.Textf("the images are built on the server, so they are not the ones that you ran locally: %s",
		reason))
	from.Known, err = b.To.Remote.Engine(ctx)
	from.Env = func(string) string { return "" }

	return from, from.Known != "", err
}

// RunOnNewServer builds the images on a server that was just prepared, unless this host has built them.
func (b Build) RunOnNewServer(ctx context.Context) error {
	if !b.isForRemoteServer() {
		return nil
	}

	silent := b
	silent.Progress = func(i18n.Text) {}
	if from, _, err := silent.chooseEngineForServer(ctx); err != nil || from.Known == "" {
		return err
	}

	return b.RunSaved(ctx)
}

// SendTools sends the image for the proxy and the backups to the server of an environment on one server, or to
// the registry of a cluster. It does nothing for other environments.
func (b Build) SendTools(ctx context.Context) error {
	if !b.isForRemoteServer() {
		return b.pushBackupImage(ctx)
	}
	return b.sendMachineImage(ctx, docker.ServerImage())
}

// BeginPush returns a function that completes Push. For an existing deployment on one server, it immediately begins to
// export the first image while the plan is made and read, because the export takes longest. Nothing is sent before push
// is called. The caller must call stop, which ends the export and waits until it has cleaned up.
func (b Build) BeginPush(ctx context.Context) (push func() error, stop func()) {
	if !b.isForRemoteServer() || !b.hasInstances(ctx) {
		return func() error { return b.Push(ctx) }, func() {}
	}

	ctx, cancel := context.WithCancel(ctx)
	consent := make(chan struct{})
	done := make(chan struct{})
	b.approved = consent

	var result error
	go func() {
		defer close(done)
		result = b.Push(ctx)
	}()

	push = func() error {
		close(consent)
		<-done
		return result
	}

	return push, func() {
		cancel()
		<-done
	}
}

// hasInstances reports whether something is deployed.
func (b Build) hasInstances(ctx context.Context) bool {
	st, err := b.To.Client.Status(ctx)
	return err == nil && len(st.Instances) > 0
}

// sendImages sends the server the images that it lacks.
func (b Build) sendImages(ctx context.Context) error {
	root, err := deployment.Root(os.Getenv)
	if err != nil {
		return err
	}

	t, err := deployment.ReadBuilt(root, b.Dir, b.Environment)
	if err != nil {
		return err
	}

	// After a rebuild, all machine images are missing, and the plan must be read without their progress.
	b.preparesLate = !t.Lock.Rebuilt.IsZero()

	tools := docker.ServerImage().RebuiltAt(t.Lock.Rebuilt)
	for _, i := range append(container.Images(t.App, t.Targets), tools) {
		if err := b.sendMachineImage(ctx, i); err != nil {
			return err
		}
	}

	for _, name := range slices.Sorted(maps.Keys(t.Lock.Components)) {
		p := t.Lock.Components[name].Properties
		id := p[model.DockerImageID]
		platform := p[model.DockerPlatform]
		err := b.sendIfMissing(ctx, name, id, func(e *docker.Engine, processor string) (bool, error) {
			o, err := e.Outline(ctx, id, platform)
			if err == nil && o.Processor != processor {
				err = i18n.Errorf("it is built for %s, but the server's architecture is %s; remove the platform key, "+
					"or deploy over SSH to build on the server", o.Processor, processor)
			}
			return true, err
		})
		if err != nil {
			return err
		}
	}

	return nil
}

// sendMachineImage sends a machine image with its packages to the server. If this host cannot build a suitable image,
// nothing is sent and the server builds it.
func (b Build) sendMachineImage(ctx context.Context, i docker.Image) error {
	err := b.sendIfMissing(ctx, i.Tag, i.Tag, func(e *docker.Engine, processor string) (bool, error) {
		if own, err := e.Processor(ctx); err != nil || own != processor {
			return false, err
		}

		if tag, err := b.prepareMachineImage(ctx, e, i); err != nil || tag != i.Tag {
			return false, err
		}

		o, err := e.Outline(ctx, i.Tag, "")
		return !o.Borrows, err
	})
	if errors.Is(err, docker.ErrNoEngine) || errors.Is(err, docker.ErrPermission) {
		return nil
	}

	return err
}

// prepareMachineImage builds an image that the server lacks, unless this host has it.
func (b Build) prepareMachineImage(ctx context.Context, e *docker.Engine, i docker.Image) (tag string, err error) {
	if !b.preparesLate {
		return e.Prepare(ctx, i, b.Progress)
	}

	if err := b.awaitApproval(ctx); err != nil {
		return "", err
	}

	return e.Prepare(ctx, i, b.output)
}

// sendIfMissing sends an image if the server lacks it, and if fits reports that the image of this host works on the
// server.
func (b Build) sendIfMissing(
	ctx context.Context, label, image string, fits func(e *docker.Engine, processor string) (bool, error),
) error {
	need, err := client.Get(ctx, b.To.Client, api.PostImageOffer, api.ImageOffer{Image: image})
	if err == nil && need.Missing {
		err = withEngine(ctx, func(e *docker.Engine) error {
			if does, err := fits(e, need.Processor); err != nil || !does {
				return err
			}
			return b.sendLayers(ctx, e, label, image, "linux/"+need.Processor)
		})
	}

	if err != nil {
		return i18n.Errorf("send the image of %s: %w; the running services were not changed", label, err)
	}

	return nil
}

// sendLayers sends the layers of an image that the server lacks. If the server's engine refuses a partial image, as
// Podman does, it sends all layers.
func (b Build) sendLayers(ctx context.Context, e *docker.Engine, label, image, platform string) error {
	o, err := e.Outline(ctx, image, platform)
	if err != nil {
		return err
	}

	need, err := client.Get(ctx, b.To.Client, api.PostImageOffer, api.ImageOffer{Image: image, Layers: o.Layers})
	if err != nil || !need.Missing {
		return err
	}

	upload := func(shared int) error {
		return e.ExportTop(ctx, image, platform, shared, b.layerSizes(), func(i transfer.Image) error {
			if err := b.awaitApproval(ctx); err != nil {
				return err
			}

			return b.uploadImage(ctx, label, i, api.ImageContent{Image: image, Shared: shared})
		})
	}

	err = upload(need.Shared)
	if need.Shared > 0 && errors.Is(err, api.ErrRefused) && api.Arg(err, api.ArgFull) == "" {
		err = upload(0)
	}

	return err
}

// layerSizes returns the cache of layer sizes, which is beside the lock files.
func (b Build) layerSizes() transfer.SizeCache {
	root, err := deployment.Root(os.Getenv)
	if err != nil {
		return ""
	}

	builds := filepath.Dir(deployment.LockPath(root, b.Dir, b.Environment))
	return transfer.SizeCache(filepath.Join(builds, "layer-sizes"))
}

// awaitApproval waits until images may be sent.
func (b Build) awaitApproval(ctx context.Context) error {
	if b.approved == nil {
		return nil
	}

	select {
	case <-b.approved:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// uploadImage streams an exported image to the server, without the first q.Shared layers, and reports the progress.
func (b Build) uploadImage(ctx context.Context, label string, i transfer.Image, q api.ImageContent) error {
	in, out := io.Pipe()
	q.Content = in

	size := i.Size(q.Shared)
	sent := new(byteCounter)
	done := make(chan struct{})
	read := &byteCounter{reportedAt: time.Now(), report: func(bytes int64) {
		b.output(i18n.Progress(i18n.Textf("sending %s", label), i18n.Textf("%d of %d MB", bytes>>20, size>>20)))
	}}
	go func() {
		defer close(done)
		out.CloseWithError(i.Send(io.MultiWriter(out, sent), q.Shared, read))
	}()

	err := client.Post(api.WithTimeout(ctx, api.Never), b.To.Client, api.PostImage, q)
	_ = in.Close() // this unblocks the writer
	<-done

	if err == nil {
		b.output(i18n.Textf("sent %s: %.2f MB", label, max(0.01, float64(sent.bytes)/(1<<20))))
	}

	return err
}

// byteCounter is a writer that counts bytes. It calls report, which may be nil, at most every five seconds.
type byteCounter struct {
	bytes      int64
	report     func(bytes int64)
	reportedAt time.Time
}

// Write counts the bytes and discards them.
func (c *byteCounter) Write(p []byte) (int, error) {
	c.bytes += int64(len(p))
	if c.report != nil && time.Since(c.reportedAt) > 5*time.Second {
		c.reportedAt = time.Now()
		c.report(c.bytes)
	}
	return len(p), nil
}

package docker

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/distribution/reference"
	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/docker/transfer"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/disk"
)

// receivedRepository has a tag for each deployment that uses an image which came from another engine.
const receivedRepository = "roboconf/received"

// The kinds of these tags.
const (
	byID   = "id-"   // the image of a component, by its id at the sender: the stores of Docker compute different ones
	byName = "name-" // an Image, which also has its usual tag
)

func receivedPrefix(domain string) string { return receivedRepository + ":" + domain + "_" }

// receivedTag returns the tag of an image that is named by an id or by a tag.
func receivedTag(domain, image string) string {
	if id, ok := strings.CutPrefix(image, "sha256:"); ok {
		return fmt.Sprintf("%s%s%.16s", receivedPrefix(domain), byID, id)
	}
	return fmt.Sprintf("%s%s%.8x", receivedPrefix(domain), byName, sha256.Sum256([]byte(image)))
}

// Hold keeps an image for a deployment, and reports whether the engine has it. image is an id or a tag.
func (e *Engine) Hold(ctx context.Context, domain, image string) (bool, error) {
	tag := receivedTag(domain, image)
	names := []string{image}
	if strings.HasPrefix(image, "sha256:") {
		names = []string{tag, image}
	}

	for _, name := range names {
		if there, err := e.Has(ctx, name); err != nil {
			return false, err
		} else if there {
			return true, e.Tag(ctx, name, []string{tag})
		}
	}

	return false, nil
}

// SharedLayers returns how many of the first layers of an image the engine has.
func (e *Engine) SharedLayers(ctx context.Context, layers []string) (maximum int, err error) {
	found, err := e.api.ImageList(ctx, client.ImageListOptions{})
	for _, i := range found.Items {
		if other, err := e.Outline(ctx, i.ID, ""); err == nil { // it may be gone by now
			maximum = max(maximum, transfer.Shared(layers, other.Layers))
		}
	}
	return maximum, err
}

// ErrNoSpace reports that an image would fill the disk of the engine.
var ErrNoSpace = i18n.Errorf("the disk of the server is too full")

// checkSpace refuses layers that do not fit. The engine unpacks the archive first, so they are there twice for a while.
func (e *Engine) checkSpace(ctx context.Context, size int64) error {
	info, err := e.api.Info(ctx, client.InfoOptions{})
	needed := uint64(2*size + diskReserve)
	if free, known := disk.Free(info.Info.DockerRootDir); known && free < needed {
		return i18n.Errorf("%w: %s has %d MB free, and needs %d MB",
			ErrNoSpace, info.Info.DockerRootDir, free>>20, needed>>20)
	}

	return err
}

// Receive loads an image for a deployment, unless the engine has it. The image gets its name only after that, because
// the store of containerd keeps the tag of a failed load.
func (e *Engine) Receive(ctx context.Context, domain, image string, s transfer.Stream) error {
	if there, err := e.Hold(ctx, domain, image); err != nil || there {
		return err
	}

	loaded, err := reference.ParseNormalizedNamed(receivedPrefix(domain) + byID + rand.Text())
	if err = cmp.Or(err, e.checkSpace(ctx, s.Size())); err != nil {
		return err
	}
	defer e.untag(context.WithoutCancel(ctx), loaded.String())

	if err := e.load(ctx, func(to *io.PipeWriter) error { return s.WriteArchive(to, loaded.String()) }); err != nil {
		return err
	}

	tags := []string{receivedTag(domain, image)}
	if !strings.HasPrefix(image, "sha256:") {
		tags = append(tags, image)
	}

	return e.Tag(ctx, loaded.String(), tags)
}

// load loads the archive that a function writes.
func (e *Engine) load(ctx context.Context, write func(*io.PipeWriter) error) error {
	in, out := io.Pipe()
	written := make(chan error, 1)
	go func() {
		err := write(out)
		out.CloseWithError(err)
		written <- err
	}()

	got, err := e.api.ImageLoad(ctx, in, client.ImageLoadWithQuiet(true))
	if err == nil {
		var unpacking error
		err = answers(got, func(text string) {
			if strings.HasPrefix(text, "Error unpacking image") { // moby, daemon/containerd/image_exporter.go
				unpacking = errors.New(strings.TrimSpace(text))
			}
		})
		err = cmp.Or(err, unpacking, got.Close())
	}

	_ = in.Close() // it ends the writer

	if cut := <-written; err != nil {
		if cut != nil && !errors.Is(cut, io.ErrClosedPipe) {
			return cut
		}
		return shorten(err)
	}

	return nil
}

// untag removes a tag, and with the last one the image. The engine refuses that while a container uses it.
func (e *Engine) untag(ctx context.Context, tag string) {
	_, _ = e.api.ImageRemove(ctx, tag, client.ImageRemoveOptions{PruneChildren: true})
}

// receivedTags returns all tags of each image that any deployment holds.
func (e *Engine) receivedTags(ctx context.Context) (images [][]string) {
	found, _ := e.api.ImageList(ctx, client.ImageListOptions{}) // the next call tries again
	for _, i := range found.Items {
		if slices.ContainsFunc(i.RepoTags, isReceived) {
			images = append(images, i.RepoTags)
		}
	}
	return images
}

func isReceived(tag string) bool { return strings.HasPrefix(tag, receivedRepository+":") }

// PruneReceived removes the images of components that a deployment has held since before a time, except for some ids.
func (e *Engine) PruneReceived(ctx context.Context, domain string, kept []string, before time.Time) {
	for _, tag := range slices.Concat(e.receivedTags(ctx)...) {
		needed := slices.ContainsFunc(kept, func(id string) bool { return receivedTag(domain, id) == tag })
		if needed || !strings.HasPrefix(tag, receivedPrefix(domain)+byID) {
			continue
		}

		if i, err := e.api.ImageInspect(ctx, tag); err == nil && i.Metadata.LastTagTime.Before(before) {
			e.untag(ctx, tag)
		}
	}
}

// RemoveReceived removes the images that only a deployment holds. Those with a tag of the engine's owner stay.
func (e *Engine) RemoveReceived(ctx context.Context, domain string) {
	own := func(tag string) bool { return strings.HasPrefix(tag, receivedPrefix(domain)) }
	for _, tags := range e.receivedTags(ctx) {
		shared := slices.ContainsFunc(tags, func(tag string) bool { return isReceived(tag) && !own(tag) })
		for _, tag := range tags {
			if own(tag) || (!shared && strings.HasPrefix(tag, "roboconf/")) {
				e.untag(ctx, tag)
			}
		}
	}
}

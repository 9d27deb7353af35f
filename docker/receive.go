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
	"github.com/roboconf/workbench/runtime/target/staging"
)

// receivedRepository is the repository for images that came from another engine. Such an image has one tag in it for
// each deployment that uses the image.
const receivedRepository = "roboconf/received"

// These are the kinds of tags in receivedRepository.
const (
	// tagKindID names the image of a component by its ID at the sender, because Docker's stores compute different IDs.
	tagKindID = "id-"
	// tagKindName names an Image, which also has its usual tag.
	tagKindName = "name-"
)

func receivedPrefix(domain string) string { return receivedRepository + ":" + domain + "_" }

// receivedTag returns the tag under which a deployment holds an image. image is an ID or a tag.
func receivedTag(domain, image string) string {
	if id, ok := strings.CutPrefix(image, "sha256:"); ok {
		return fmt.Sprintf("%s%s%.16s", receivedPrefix(domain), tagKindID, id)
	}
	return fmt.Sprintf("%s%s%.8x", receivedPrefix(domain), tagKindName, sha256.Sum256([]byte(image)))
}

// HoldImage tags an image so that it is kept for a deployment, and reports whether the engine has the image. image is
// an ID or a tag.
func (e *Engine) HoldImage(ctx context.Context, domain, image string) (bool, error) {
	tag := receivedTag(domain, image)
	names := []string{image}
	if strings.HasPrefix(image, "sha256:") {
		names = []string{tag, image}
	}

	for _, name := range names {
		if exists, err := e.Has(ctx, name); err != nil {
			return false, err
		} else if exists {
			return true, e.Tag(ctx, name, []string{tag})
		}
	}

	return false, nil
}

// SharedLayers returns how many of the leading layers of an image the engine already has.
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

// checkSpace returns an error if layers of the given size do not fit on the engine's disk. The engine unpacks the
// archive first, so the layers exist twice for a while.
func (e *Engine) checkSpace(ctx context.Context, size int64) error {
	needed := uint64(2*size + staging.DiskReserve)
	if dir, free, known := e.Free(ctx); known && free < needed {
		return i18n.Errorf("%w: %s has %d MB free, and needs %d MB", ErrNoSpace, dir, free>>20, needed>>20)
	}

	return nil
}

// Receive loads an image for a deployment, unless the engine already has it. The image gets its name only after the
// load, because the containerd store keeps the tag of a failed load.
func (e *Engine) Receive(ctx context.Context, domain, image string, s transfer.Stream) error {
	if exists, err := e.HoldImage(ctx, domain, image); err != nil || exists {
		return err
	}

	loaded, err := reference.ParseNormalizedNamed(receivedPrefix(domain) + tagKindID + rand.Text())
	if err = cmp.Or(err, e.checkSpace(ctx, s.Size())); err != nil {
		return err
	}
	defer e.untag(context.WithoutCancel(ctx), loaded.String())

	if err := e.loadArchive(ctx,
		func(to *io.PipeWriter) error { return s.WriteArchive(to, loaded.String()) }); err != nil {
		return err
	}

	tags := []string{receivedTag(domain, image)}
	if !strings.HasPrefix(image, "sha256:") {
		tags = append(tags, image)
	}

	return e.Tag(ctx, loaded.String(), tags)
}

// loadArchive loads the image archive that write produces into the engine.
func (e *Engine) loadArchive(ctx context.Context, write func(*io.PipeWriter) error) error {
	in, out := io.Pipe()
	written := make(chan error, 1)
	go func() {
		err := write(out)
		out.CloseWithError(err)
		written <- err
	}()

	got, err := e.api.ImageLoad(ctx, in, client.ImageLoadWithQuiet(true))
	if err == nil {
		var unpackErr error
		err = readMessages(got, func(text string) {
			if strings.HasPrefix(text, "Error unpacking image") { // moby, daemon/containerd/image_exporter.go
				unpackErr = errors.New(strings.TrimSpace(text))
			}
		})
		err = cmp.Or(err, unpackErr, got.Close())
	}

	_ = in.Close() // stops the writer

	if writeErr := <-written; err != nil {
		if writeErr != nil && !errors.Is(writeErr, io.ErrClosedPipe) {
			return writeErr
		}
		return shortenError(err)
	}

	return nil
}

// untag removes a tag, and the image too if that was its last tag. The engine refuses to remove an image that a
// container uses.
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

// PruneReceived removes the component images that a deployment began to hold before the given time, except for the IDs
// in kept.
func (e *Engine) PruneReceived(ctx context.Context, domain string, kept []string, before time.Time) {
	for _, tag := range slices.Concat(e.receivedTags(ctx)...) {
		needed := slices.ContainsFunc(kept, func(id string) bool { return receivedTag(domain, id) == tag })
		if needed || !strings.HasPrefix(tag, receivedPrefix(domain)+tagKindID) {
			continue
		}

		if i, err := e.api.ImageInspect(ctx, tag); err == nil && i.Metadata.LastTagTime.Before(before) {
			e.untag(ctx, tag)
		}
	}
}

// RemoveReceived removes the images that no other deployment than the given one holds. Images that the engine's owner
// has tagged stay.
func (e *Engine) RemoveReceived(ctx context.Context, domain string) {
	isOwn := func(tag string) bool { return strings.HasPrefix(tag, receivedPrefix(domain)) }
	isOfOthers := func(tag string) bool { return isReceived(tag) && !isOwn(tag) }

	images := e.receivedTags(ctx)
	isLastDeployment := !slices.ContainsFunc(slices.Concat(images...), isOfOthers)

	for _, tags := range images {
		for _, tag := range tags {
			// After a rebuild, the other deployments use a ServerImage that they have not sent.
			isShared := slices.ContainsFunc(tags, isOfOthers) || (tag == ServerImage().Tag && !isLastDeployment)
			if isOwn(tag) || (!isShared && strings.HasPrefix(tag, "roboconf/")) {
				e.untag(ctx, tag)
			}
		}
	}
}

//go:build linux

package clustertest

import (
	"archive/tar"
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path"
	"runtime"
	"strings"

	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/e2e/hosttest"
	"github.com/roboconf/workbench/internal/codec/tarfile"
	"github.com/roboconf/workbench/runtime/target/cluster"
)

const (
	// Registry is the address of a bed's image registry. It is also the mirror from which nodes pull
	// cluster.StockImage.
	Registry = Gateway + ":5000"
	// LampImage is the image with the Debian packages of samples/lamp.
	LampImage = Registry + "/roboconf/lamp:1"
)

// pushImages fills the registry with images that e2e/prepare has built.
func (b *Bed) pushImages(ctx context.Context) error {
	packages, err := hosttest.SamplePackages("lamp")
	if err != nil {
		return err
	}

	engine, err := docker.Connect(ctx, docker.HostDiscovery(), "")
	if err != nil {
		return err
	}
	defer engine.Close()

	for name, image := range map[string]docker.Image{
		"library/" + cluster.StockImage: docker.Base(), LampImage: docker.MachineImage("", packages),
	} {
		if _, err := engine.Prepare(ctx, image, nil); err != nil {
			return err
		}

		if err := b.Push(ctx, image.Tag, name); err != nil {
			return err
		}
	}

	return nil
}

// Push copies an image from this host's engine to Registry, under a name of the form NAME:TAG. The engine cannot reach
// the registry itself. Layers are not compressed, which saves most of the time.
func (b *Bed) Push(ctx context.Context, image, name string) error {
	api, err := client.New(client.FromEnv)
	if err != nil {
		return err
	}
	defer api.Close()

	saved, err := api.ImageSave(ctx, []string{image})
	if err == nil {
		defer saved.Close()
		err = b.newUpload(name).pushArchive(ctx, tar.NewReader(saved))
	}

	if err != nil {
		return fmt.Errorf("push %s: %w", image, err)
	}

	return nil
}

// pushPauseImage builds and pushes the image that keeps the namespaces of a pod alive. It runs only busybox sleep.
func (b *Bed) pushPauseImage(ctx context.Context) error {
	program, err := os.ReadFile("/bin/busybox")
	if err != nil {
		return err
	}

	var files bytes.Buffer
	w := tar.NewWriter(&files)
	if err := tarfile.AddBytes(w, tar.Header{Name: "busybox", Mode: 0o755}, program); err != nil {
		return err
	}

	if err := w.Close(); err != nil {
		return err
	}

	u := b.newUpload("pause:1")
	layer, err := u.pushBlob(ctx, &files)
	if err != nil {
		return err
	}

	config, err := u.pushBlob(ctx, strings.NewReader(fmt.Sprintf(`{"os": "linux", "architecture": %q,
		"config": {"Entrypoint": ["/busybox", "sleep", "1000d"]},
		"rootfs": {"type": "layers", "diff_ids": [%q]}}`, runtime.GOARCH, layer.Digest)))
	if err != nil {
		return err
	}

	return u.pushManifest(ctx, config, []descriptor{layer})
}

// imageUpload uploads one image through the HTTP API of the registry.
type imageUpload struct {
	client          *http.Client
	repository, tag string
}

// descriptor refers to a blob.
type descriptor struct {
	MediaType string `json:"mediaType"`
	Digest    string `json:"digest"`
	Size      int64  `json:"size"`
}

// newUpload prepares the upload of an image named NAME:TAG. The name may begin with Registry.
func (b *Bed) newUpload(name string) imageUpload {
	name, tag, _ := strings.Cut(strings.TrimPrefix(name, Registry+"/"), ":")
	return imageUpload{b.HTTPClient(), "http://" + Registry + "/v2/" + name, tag}
}

// pushArchive uploads the image in an archive of docker save. It uploads every file as a blob, because the list of
// layers comes last in the archive.
func (u imageUpload) pushArchive(ctx context.Context, files *tar.Reader) error {
	var images [1]struct {
		Config string
		Layers []string
	}

	blobs := map[string]descriptor{}
	links := map[string]string{}
	for file, err := range tarfile.Entries(files) {
		switch {
		case err != nil:
		case file.Name == "manifest.json":
			err = json.NewDecoder(files).Decode(&images)
		case file.Typeflag == tar.TypeSymlink: // The link stands for a layer that occurs twice.
			links[file.Name] = path.Join(path.Dir(file.Name), file.Linkname)
		case file.Size > 0:
			blobs[file.Name], err = u.pushBlob(ctx, files)
		}

		if err != nil {
			return err
		}
	}

	for name, original := range links {
		blobs[name] = blobs[original]
	}

	var layers []descriptor
	for _, name := range images[0].Layers {
		layers = append(layers, blobs[name])
	}

	return u.pushManifest(ctx, blobs[images[0].Config], layers)
}

// pushBlob uploads content as a blob, and returns a descriptor with the media type of a layer.
func (u imageUpload) pushBlob(ctx context.Context, content io.Reader) (descriptor, error) {
	const binary = "application/octet-stream"
	d := descriptor{MediaType: "application/vnd.oci.image.layer.v1.tar"}
	sum := sha256.New()

	header, err := u.sendRequest(ctx, "POST", u.repository+"/blobs/uploads/", binary, nil)
	if err != nil {
		return d, err
	}

	if header, err = u.sendRequest(ctx, "PATCH", header.Get("Location"),
		binary, io.TeeReader(content, sum)); err != nil {
		return d, err
	}

	var last int64
	if _, err := fmt.Sscanf(header.Get("Range"), "0-%d", &last); err != nil {
		return d, fmt.Errorf("read the size of a blob: %w", err)
	}

	d.Digest = fmt.Sprintf("sha256:%x", sum.Sum(nil))
	d.Size = last + 1
	_, err = u.sendRequest(ctx, "PUT", header.Get("Location")+"&digest="+d.Digest, binary, nil)

	return d, err
}

// pushManifest uploads the manifest that combines config and layers into an image with the tag of u.
func (u imageUpload) pushManifest(ctx context.Context, config descriptor, layers []descriptor) error {
	const mediaType = "application/vnd.oci.image.manifest.v1+json"
	config.MediaType = "application/vnd.oci.image.config.v1+json"
	text, err := json.Marshal(map[string]any{
		"schemaVersion": 2,
		"mediaType":     mediaType,
		"config":        config,
		"layers":        layers,
	})

	if err == nil {
		_, err = u.sendRequest(ctx, "PUT", u.repository+"/manifests/"+u.tag, mediaType, bytes.NewReader(text))
	}

	return err
}

// sendRequest sends a request to the registry and returns the header of the response.
func (u imageUpload) sendRequest(
	ctx context.Context, method, address, mediaType string, body io.Reader,
) (http.Header, error) {
	request, err := http.NewRequestWithContext(ctx, method, address, body)
	if err != nil {
		return nil, err
	}

	request.Header.Set("Content-Type", mediaType)
	_, header, err := sendRequest(u.client, request)
	return header, err
}

package docker

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/debian"
)

// Fallback describes an image that replaces an official image when no registry answers. It consists of a base image and
// Debian packages.
type Fallback struct {
	Debian debian.Release
	// Packages lists the Debian packages, starting with the runtime.
	Packages []string
	// Script runs in sh after the installation. The last line of its output describes what the image contains.
	Script string
	// Env holds the environment variables of the image, as NAME=VALUE without blanks.
	Env []string
	// Files returns files for Script, which finds them in the folder $FILES. They do not become a part of the image.
	// The result replace is applied to the output of Script, like Build.Replace.
	Files func(dir string) (files map[string][]byte, replace []string, err error)
}

// labelFallback is the label that holds the last line of the output of Fallback.Script.
const labelFallback = "rbc.fallback"

// imageOn returns the image of the fallback when it is built on base.
func (f Fallback) imageOn(base Image) Image {
	i := base.With(append([]string{"ca-certificates"}, f.Packages...))
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %q %q %q", base.Tag, i.Packages, f.Script, f.Env))
	first := strings.ReplaceAll(append(slices.Clip(f.Packages), "debian")[0], "+", "x")
	i.Tag = fmt.Sprintf("roboconf/fallback:%.60s-%x", first, sum[:4])
	i.fallback = &f

	return i
}

// PrepareFallback builds the image of a fallback unless the engine already has it. It returns the name of the image and
// the description of what the image contains.
func (e *Engine) PrepareFallback(
	ctx context.Context, f Fallback, progress Progress,
) (name, contents string, err error) {
	i := f.imageOn(BaseOf(f.Debian))
	if name, err = e.FindExistingTag(ctx, i); err == nil && name == "" { // the caller has just found no registry
		name, err = e.Prepare(ctx, i, progress)
	}

	if err != nil {
		return "", "", err
	}

	found, err := e.api.ImageInspect(ctx, name)
	if err != nil {
		return "", "", i18n.Errorf("inspect the image %s: %w", name, err)
	}

	if found.Config != nil {
		contents = found.Config.Labels[labelFallback]
	}

	return name, contents, nil
}

// normalizeBaseScript repairs a base image that was made from the packages of this host. Such an image lacks
// /usr/local, and has the certificate authorities of this host. The script runs first, because Java copies the
// authorities when it is installed.
const normalizeBaseScript = `mkdir -p /usr/local/bin /usr/local/sbin /usr/local/lib /usr/local/etc /usr/local/share /usr/local/src
if [ -d /usr/share/ca-certificates/mozilla ]; then
	find /etc/ssl/certs -mindepth 1 ! -type d -delete
	(cd /usr/share/ca-certificates && ls mozilla/*) >/etc/ca-certificates.conf
	update-ca-certificates --fresh >/dev/null 2>&1
fi
`

// finishFallback runs the script of a fallback, and returns the Dockerfile instructions for its image. The instructions
// set none of the labels of a machine image, because images that are built on the fallback would inherit them.
func (c *buildContainer) finishFallback(ctx context.Context, f Fallback, progress Progress) ([]string, error) {
	const dir = scratchDir + "/files"
	contents, replace, err := f.Files(dir)
	if err != nil {
		return nil, err
	}

	var files []containerFile
	for name, content := range contents {
		files = append(files, containerFile{path.Join(dir, name), 0o644, bytes.NewReader(content), int64(len(content))})
	}

	if err := c.engine.copyFiles(ctx, c.id, files...); err != nil {
		return nil, i18n.Errorf("copy the settings of mirrors into a container: %w", err)
	}

	log := newBuildLog(nil, progress, replace...)
	err = log.reportDuring(func() error {
		return c.run(ctx, []string{"FILES=" + dir, "HOME=" + scratchDir}, f.Script, log)
	})

	lines := log.toError().Output
	_, failed := errors.AsType[exitError](err)
	printedNothing := err == nil && len(lines) == 0
	if failed || printedNothing {
		return nil, &BuildError{Reason: "its programs could not be installed", Output: lines}
	} else if err != nil {
		return nil, err
	}

	description := strconv.Quote(lines[len(lines)-1])
	changes := []string{"ENV PATH=" + defaultPath, `CMD ["/bin/bash"]`, "LABEL " + labelFallback + "=" + description}
	for _, item := range f.Env {
		changes = append(changes, "ENV "+item)
	}

	return changes, nil
}

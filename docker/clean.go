package docker

import (
	"bytes"
	"context"
	"io"
	"os"
	"os/exec"
	"strings"

	"github.com/roboconf/workbench/docker/hostimage"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/debian"
)

// ErrNoClean means that this host cannot build a base image from scratch.
var ErrNoClean = i18n.Errorf("a clean base needs root and mmdebstrap (Debian: apt install mmdebstrap)")

// CleanBase rebuilds a base image from the mirrors of the distribution, without any file or setting of this host.
// Machines that are created later use the new image.
func (e *Engine) CleanBase(ctx context.Context, r debian.Release, progress Progress) error {
	tool, err := exec.LookPath("mmdebstrap")
	if err != nil || os.Getuid() != 0 {
		return ErrNoClean
	}

	base := BaseOf(r)
	suite := r.Codename()
	progress.report("building %s from the mirrors of Debian %s", base.Tag, suite)

	return e.importImage(ctx, base, imageChanges("base", base.Packages), withEssentialCheck(func(to io.Writer) error {
		var stderr bytes.Buffer

		cmd := exec.CommandContext(ctx, tool, "--quiet", "--variant=minbase",
			"--include="+strings.Join(hostimage.Minimal, ","),
			"--dpkgopt=path-exclude=/usr/share/man/*", "--dpkgopt=path-exclude=/usr/share/locale/*",
			"--dpkgopt=path-exclude=/usr/share/doc/*",
			"--dpkgopt=force-unsafe-io", "--format=tar", suite, "-")
		cmd.Stdout = to
		cmd.Stderr = &stderr

		// On this signal, mmdebstrap removes its temporary folder.
		cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }

		if err := cmd.Run(); err != nil {
			return i18n.Errorf("run mmdebstrap: %w: %s", err, strings.TrimSpace(stderr.String()))
		}

		return nil
	}))
}

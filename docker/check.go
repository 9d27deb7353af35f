package docker

import (
	"bufio"
	"context"
	"errors"
	"io"
	"strings"

	"github.com/roboconf/workbench/docker/hostimage"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/debian"
)

// withEssentialCheck returns a function that writes the archive of fill, but fails before the end of the archive if
// essential programs are missing from it. The engine then keeps no image.
func withEssentialCheck(fill func(to io.Writer) error) func(to io.Writer) error {
	return func(to io.Writer) error {
		read, write := io.Pipe()
		filled := make(chan struct{})
		go func() {
			defer close(filled)
			write.CloseWithError(fill(write))
		}()

		buffer := bufio.NewWriterSize(to, 1<<20)
		err := hostimage.CopyChecked(buffer, read)
		read.CloseWithError(context.Canceled) // stops the writer in any case
		<-filled

		if err != nil {
			return err
		}

		return buffer.Flush()
	}
}

// Check runs a container of a Debian image, and returns [hostimage.ErrIncomplete] if the image lacks essential
// programs. Earlier releases kept such images.
func (e *Engine) Check(ctx context.Context, tag string) error {
	_, err := e.checkImage(ctx, tag)
	return err
}

// checkImage is like Check, and also returns the operating system of the image.
func (e *Engine) checkImage(ctx context.Context, tag string) (debian.System, error) {
	var missing, release strings.Builder
	c, err := e.openContainer(ctx, "", tag, nil, "host")
	if err == nil {
		script := "for p in " + strings.Join(hostimage.Essential, " ") +
			"; do command -v $p >/dev/null || echo $p; done"
		err = errors.Join(
			c.run(ctx, nil, script, &missing),
			c.run(ctx, nil, "cat /etc/os-release || true", &release),
			c.close(ctx),
		)
	}

	if err == nil && missing.Len() > 0 {
		err = i18n.Errorf("%w: %s", hostimage.ErrIncomplete, strings.Join(strings.Fields(missing.String()), ", "))
	}
	if err != nil {
		err = i18n.Errorf("check the image %s: %w; after roboconf image remove %[1]s, it is built again", tag, err)
	}

	return debian.ParseSystem(release.String()), err
}

// rebuildIfBroken builds one of Roboconf's images again if it lacks essential programs, or if it is a base image that
// an earlier release made from a host with a different operating system.
func (e *Engine) rebuildIfBroken(ctx context.Context, i Image, progress Progress) error {
	if !i.canBuildFromHost() || !strings.HasPrefix(i.Tag, "roboconf/") { // other images belong to the user
		return nil
	}

	system, checkErr := e.checkImage(ctx, i.Tag)
	if i.IsBase() && system.ID != "" && system != i.System() {
		progress.report("building %s again, because it has %s", i.Tag, system.String())
		_, err := e.ensureImage(ctx, i, progress, true)
		return err
	}

	if !errors.Is(checkErr, hostimage.ErrIncomplete) {
		return checkErr
	}

	progress.report("building %s again, because it lacks essential programs", i.Tag)

	if _, err := e.ensureImage(ctx, i, progress, true); err != nil {
		return i18n.Errorf("%w; %w", checkErr, err)
	}

	return nil
}

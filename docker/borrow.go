package docker

import (
	"context"
	"io"
	"slices"
	"strings"

	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/docker/hostimage"
	"github.com/roboconf/workbench/internal/i18n"
)

// roleBorrower is the role of an image that contains no programs. The programs of this host are mounted read-only into
// its containers.
const roleBorrower = "borrower"

// errUsesHostPrograms explains why an image with roleBorrower cannot be changed or used on another host.
var errUsesHostPrograms = i18n.Errorf("it uses the programs of this host")

// ErrRemoteEngine is returned when the engine runs on another host, so that it cannot mount folders of this host.
var ErrRemoteEngine = i18n.Errorf("the programs of this host can be used only by an engine on this host, not by the one at")

// ImportFrame creates an image that uses the programs of this host. It is the last resort, for hosts that have neither
// Debian packages nor a network.
func (e *Engine) ImportFrame(ctx context.Context, i Image, progress Progress) error {
	if err := e.checkSharesFiles(ctx); err != nil {
		return err
	}

	progress.report("making %s of the programs of this host, which its machines can use, not change", i.Tag)

	isMinimal := func(p string) bool { return slices.Contains(hostimage.Minimal, p) }
	if wanted := slices.DeleteFunc(slices.Clone(i.Packages), isMinimal); len(wanted) > 0 {
		progress.report("what recipes need of %s has to be installed on this host", strings.Join(wanted, ", "))
	}

	writeFrame := func(to io.Writer) error { return hostimage.WriteFrame(to, "/") }
	if err := e.importImage(ctx, i, imageChanges(roleBorrower, i.Packages), writeFrame); err != nil {
		return i18n.Errorf("create an image that uses the programs of this host: %w", err)
	}

	return nil
}

// checkSharesFiles returns an error if the engine cannot mount folders of this host.
func (e *Engine) checkSharesFiles(ctx context.Context) error {
	if !e.canMountHostFiles(ctx) {
		return i18n.Errorf("%w %s", ErrRemoteEngine, e.host)
	}
	return nil
}

// checkInstallable returns an error if packages cannot be installed on an image, because the image uses the programs of
// this host. Such an image was only the last resort when it was created, so if it existed before this build,
// checkInstallable first tries to build it again.
func (e *Engine) checkInstallable(ctx context.Context, i Image, existedBefore bool, progress Progress) error {
	usesHost, err := e.usesHostPrograms(ctx, i.Tag)
	if err == nil && usesHost && existedBefore {
		if _, err = e.ensureImage(ctx, i, progress, true); err == nil {
			usesHost, err = e.usesHostPrograms(ctx, i.Tag)
		}
	}

	if err == nil && usesHost {
		return i18n.Errorf("install packages on %s: %w, which the image cannot change", i.Tag, errUsesHostPrograms)
	}

	return err
}

// usesHostPrograms reports whether the containers of an image use the programs of this host.
func (e *Engine) usesHostPrograms(ctx context.Context, tag string) (bool, error) {
	i, err := e.api.ImageInspect(ctx, tag)
	if err != nil {
		return false, i18n.Errorf("inspect the image %s: %w", tag, err)
	}
	return i.Config != nil && i.Config.Labels[LabelRole] == roleBorrower, nil
}

// hostProgramMounts returns the read-only mounts that give a container the programs of this host.
func hostProgramMounts() []mount.Mount {
	var list []mount.Mount
	for _, dir := range hostimage.HostFoldersToMount("/") {
		list = append(list, mount.Mount{Type: mount.TypeBind, Source: "/" + dir, Target: "/" + dir, ReadOnly: true})
	}
	return list
}

// TagForOthers gives an image another name, under which other hosts get it. It returns an error if the image only works
// on this host.
func (e *Engine) TagForOthers(ctx context.Context, tag, name string) error {
	usesHost, err := e.usesHostPrograms(ctx, tag)
	if usesHost {
		err = i18n.Errorf("%w, so other hosts cannot use it", errUsesHostPrograms)
	} else if err == nil {
		_, err = e.api.ImageTag(ctx, client.ImageTagOptions{Source: tag, Target: name})
	}

	if err != nil {
		return i18n.Errorf("name the image %s: %w", name, err)
	}

	return nil
}

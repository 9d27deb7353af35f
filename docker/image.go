package docker

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/moby/moby/api/types/jsonstream"
	"github.com/moby/moby/client"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/roboconf/workbench/docker/hostimage"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/debian"
)

// Image describes the image of a machine and how to get it.
type Image struct {
	// Tag is the name of the finished image.
	Tag string
	// Pull is where the image can be pulled from; "" for nowhere.
	Pull string
	// Packages are the Debian packages to install when the image is not pulled. Their dependencies are added.
	Packages []string
	// On is the image on which Packages are installed; nil for none.
	On *Image

	fallback *Fallback     // set for the image of one
	system   debian.System // see System
}

// MachineImage returns the image for a machine: the named image or Base, with additional Debian packages. The order
// of the packages does not matter.
func MachineImage(name string, packages []string) Image {
	if name == "" || name == debian.Bookworm.Image() { // Base contains the same and what recipes need
		return Base().With(packages)
	}
	return Image{Tag: name, Pull: name}.With(packages)
}

// generated returns an image that is built if the engine has none with that name.
func generated(name string, base Image) Image {
	return Image{Tag: name, Packages: base.Packages, On: &base}
}

// With returns the image with additional packages. Its tag depends on the packages and on the original image.
func (i Image) With(packages []string) Image {
	packages = slices.Compact(slices.Sorted(slices.Values(packages)))
	if len(packages) == 0 {
		return i
	}

	name := strings.Join(packages, "_") // "_" does not occur in package names
	if i.IsBase() && i.Tag != Base().Tag {
		name = i.system.ID + "-" + i.system.Version + "__" + name
	}

	if !i.IsBase() || len(name) > 100 || strings.Contains(name, "+") {
		sum := sha256.Sum256([]byte(i.Tag + " " + name))
		name = fmt.Sprintf("%.60s_%x", strings.ReplaceAll(name, "+", "x"), sum[:6])
	}

	return Image{Tag: "roboconf/machine:" + name, Packages: packages, On: &i}
}

// RegistryIdleTimeout limits how long a registry may send nothing, because a captive portal would block for ever.
const RegistryIdleTimeout = 20 * time.Second

// Progress receives the progress of an image as text; it may be nil.
type Progress func(i18n.Text)

// count reports how far a stage is.
func (p Progress) count(stage, amount i18n.Text, args ...any) {
	p.report(i18n.Progress(stage, i18n.Textf(amount, args...)))
}

func (p Progress) report(format i18n.Text, args ...any) {
	if p != nil {
		p(i18n.Textf(format, args...))
	}
}

// Prepare makes an image available and returns its name. It uses the first option that works: the existing image; the
// base image with its packages installed; a pulled image; an image made of this host's Debian packages; an image that
// uses the programs of this host. The last two have another name if this host has another system. If another program
// is building the same image, it waits for the result. Cancelling the context leaves nothing behind.
func (e *Engine) Prepare(ctx context.Context, i Image, progress Progress) (string, error) {
	return e.prepareOrSubstitute(ctx, i, progress, false)
}

// Renew builds an image again. Existing machines keep the old one.
func (e *Engine) Renew(ctx context.Context, i Image, progress Progress) (string, error) {
	return e.prepareOrSubstitute(ctx, i, progress, true)
}

func (e *Engine) prepare(ctx context.Context, i Image, progress Progress, again bool) (string, error) {
	done, err := e.alone(ctx, i.Tag)
	if err != nil {
		return "", err
	}
	defer done()

	for waited := false; ; waited = true {
		if _, current, err := e.ImageID(ctx, i); err != nil || (current && (waited || !again)) {
			return i.Tag, err
		}

		err := e.make(ctx, i, progress)
		if errors.Is(err, errBusy) {
			if !waited {
				progress.report("waiting for %s, which another program is building", i.Tag)
			}

			if err = e.awaitTurn(ctx, buildContainerName(i.Tag), cmp.Or(e.StartLimit, unstartedMaxAge)); err == nil {
				continue
			}
		}

		if ctx.Err() != nil {
			return "", i18n.Errorf("get the image %s: %w", i.Tag, ctx.Err())
		}
		if err != nil {
			return "", i18n.Errorf("get the image %s: %w", i.Tag, err)
		}

		return i.Tag, nil
	}
}

// alone waits until no other goroutine builds the image.
func (e *Engine) alone(ctx context.Context, tag string) (done func(), err error) {
	mine := make(chan struct{})
	for {
		other, taken := e.making.LoadOrStore(tag, mine)
		if !taken {
			return func() {
				e.making.Delete(tag)
				close(mine)
			}, nil
		}

		select {
		case <-other.(chan struct{}):
		case <-ctx.Done():
			return nil, i18n.Errorf("wait for the image %s: %w", tag, ctx.Err())
		}
	}
}

// Has reports whether the engine has an image.
func (e *Engine) Has(ctx context.Context, tag string) (bool, error) {
	if _, err := e.api.ImageInspect(ctx, tag); err == nil {
		return true, nil
	} else if !absent(err) {
		return false, i18n.Errorf("look for the image %s: %w", tag, err)
	}
	return false, nil
}

// ImageID returns the id of an image; "" if it is missing. It is not current then, and neither if it has packages on
// top of an image of the user whose tag names other content by now. Prepare makes it again.
func (e *Engine) ImageID(ctx context.Context, i Image) (id string, current bool, err error) {
	found, err := e.api.ImageInspect(ctx, i.Tag)
	if absent(err) {
		return "", false, nil
	} else if err != nil {
		return "", false, i18n.Errorf("look for the image %s: %w", i.Tag, err)
	}

	if i.Foreign() == "" || found.Config == nil || found.Config.Labels[labelBase] == "" { // earlier versions set none
		return found.ID, true, nil
	}

	base, _, err := e.ImageID(ctx, *i.On) // it is missing if only the result was loaded
	return found.ID, err == nil && (base == "" || base == found.Config.Labels[labelBase]), err
}

// make gets a missing image in the first way that works.
func (e *Engine) make(ctx context.Context, i Image, progress Progress) error {
	first := e.fetch(ctx, i, progress)
	if first == nil || errors.Is(first, errBusy) || ctx.Err() != nil || !i.ofHost() || i.fallback != nil {
		return first
	}

	if _, differs := i.substitute(hostSystem()); differs {
		return first
	}

	if i.On != nil || i.Pull != "" {
		progress.report("%v", first)
	}

	err := e.importHost(ctx, i, progress)
	if errors.Is(err, hostimage.ErrNoDebian) {
		err = e.ImportFrame(ctx, i, progress)
	}

	if err != nil {
		return i18n.Errorf("%w; %w", first, err) // one line: it is the reason of a failure
	}

	return nil
}

// fetch gets an image from a registry, or installs packages from mirrors.
func (e *Engine) fetch(ctx context.Context, i Image, progress Progress) error {
	if i.On == nil && i.Pull != "" && i.system.ID != "" {
		return e.pullOfficial(ctx, i, progress)
	} else if i.On == nil {
		return e.pull(ctx, i, progress)
	}

	old, err := e.Has(ctx, i.On.Tag)
	if err != nil {
		return err
	}

	from, err := e.prepare(ctx, *i.On, progress, false)
	if err == nil {
		err = e.grounded(ctx, *i.On, old, progress)
	}
	if err == nil && old {
		err = e.repair(ctx, *i.On, progress)
	}

	if err != nil {
		return err
	}

	return e.install(ctx, from, i, progress)
}

// Foreign returns the image that the user named if packages must be installed on it; otherwise "".
func (i Image) Foreign() string {
	if i.On == nil || i.ofHost() {
		return ""
	}
	return i.On.Tag
}

// ofHost reports whether the image can be made of packages of this host. It cannot if the user chose another base
// image.
func (i Image) ofHost() bool {
	return len(i.Packages) > 0 && (i.On == nil || i.System().ID != "")
}

// allPackages returns the packages of the image and of those on which it is built.
func (i Image) allPackages() []string {
	if i.On == nil {
		return i.Packages
	}
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(i.Packages, i.On.allPackages()))))
}

// pull pulls an image and adds our tag.
func (e *Engine) pull(ctx context.Context, i Image, progress Progress) error {
	return e.pullFor(ctx, i, nil, progress)
}

// pullFor is pull for a platform; nil for that of the engine. It uses the logins of the user.
func (e *Engine) pullFor(ctx context.Context, i Image, platform []ocispec.Platform, progress Progress) error {
	if i.Pull == "" {
		return i18n.Errorf("it cannot be pulled, because no registry is known")
	}

	if _, told := e.pulling.LoadOrStore(i.Pull, true); !told {
		progress.report("pulling %s", i.Pull)
	}

	options := client.ImagePullOptions{RegistryAuth: HostDiscovery().registryAuth(ctx, i.Pull), Platforms: platform}
	heard, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)

	silence := time.AfterFunc(RegistryIdleTimeout, func() {
		cancel(i18n.Errorf("the registry sent nothing for %s", RegistryIdleTimeout))
	})
	defer silence.Stop()

	answered := false
	hear := func(m jsonstream.Message) {
		silence.Reset(RegistryIdleTimeout)
		answered = answered || m.ID != "" // it names the tag or a layer, once the engine has reached the registry
	}

	got, err := e.api.ImagePull(heard, i.Pull, options)
	if err == nil {
		err = pulled(got.JSONMessages(heard), hear,
			func(text i18n.Text) { progress.count(i18n.Textf("pulling %s", i.Pull), text) })
	}

	if heard.Err() != nil {
		err = context.Cause(heard)
	}
	if err != nil && answered {
		err = interruptedPull{short{i18n.FromError(err), err}}
	}

	if err != nil {
		return i18n.Errorf("pull %s: %w", i.Pull, err)
	}

	e.pulling.Delete(i.Pull)

	if i.Pull == i.Tag { // a name with a digest cannot be a tag
		return nil
	}

	if _, err := e.api.ImageTag(ctx, client.ImageTagOptions{Source: i.Pull, Target: i.Tag}); err != nil {
		return i18n.Errorf("tag %s as %s: %w", i.Pull, i.Tag, err)
	}

	return nil
}

// pulled reads the messages of a pull and reports the progress of all layers together.
func pulled(
	messages iter.Seq2[jsonstream.Message, error], heard func(jsonstream.Message), progress func(i18n.Text),
) error {
	have := map[string]int64{}
	all := map[string]int64{}
	var before i18n.Text
	for m, err := range messages {
		heard(m)

		switch {
		case err != nil:
			return err
		case m.Error != nil:
			return m.Error
		case m.Progress == nil || m.Progress.Total == 0 || m.Status != "Downloading":
			continue
		}

		have[m.ID] = m.Progress.Current
		all[m.ID] = m.Progress.Total

		var done, total int64
		for id := range all {
			done += have[id]
			total += all[id]
		}

		if now := i18n.Textf("%d of %d MB", done>>20, total>>20); now != before {
			before = now
			progress(now)
		}
	}

	return nil
}

// importHost builds an image from the packages of this host.
func (e *Engine) importHost(ctx context.Context, i Image, progress Progress) error {
	host, err := hostimage.Open("/")
	if err != nil {
		return err
	}

	packages, missing := host.Closure(i.allPackages()...)
	if slices.ContainsFunc(missing, func(p string) bool { return !slices.Contains(hostimage.Minimal, p) }) {
		return i18n.Errorf("build an image from this host's packages: %q are missing; install them, or connect "+
			"this host to a network", missing)
	}

	if err := host.Finished(packages); err != nil {
		return i18n.Errorf("build an image from this host's packages: %w", err)
	}

	progress.report("building %s from %d packages of this host", i.Tag, len(packages))

	if len(missing) > 0 {
		progress.report("%s are missing in it, because this host does not have them", strings.Join(missing, ", "))
	}

	role := "base"
	if i.On != nil && !i.IsBase() {
		role = "machine"
		progress.report("files that are created only during an installation, such as an empty database, are missing in it")
	}

	err = e.importImage(ctx, i, imageChanges(role, i.Packages), checked(func(to io.Writer) error {
		percent := 0
		_, err := host.Write(ctx, to, packages, hostimage.Options{Progress: func(s hostimage.Summary) {
			if now := 100 * s.Packages / len(packages); now/10 != percent/10 {
				percent = now
				progress.count(i18n.Textf("building %s", i.Tag), "%d %%", now)
			}
		}})

		return err
	}))
	if err != nil {
		return i18n.Errorf("import the packages of this host: %w", err)
	}

	return nil
}

// importImage creates an image from a file system that fill writes as a tar archive. changes are its Dockerfile
// instructions.
func (e *Engine) importImage(ctx context.Context, i Image, changes []string, fill func(to io.Writer) error) error {
	old, _ := e.api.ImageInspect(ctx, i.Tag) // for a missing image the id is empty

	read, write := io.Pipe()
	filled := make(chan error, 1)
	go func() {
		err := fill(write)
		write.CloseWithError(err)
		filled <- err
	}()

	got, err := e.api.ImageImport(ctx, client.ImageImportSource{
		Source:     read,
		SourceName: "-",
	}, i.Tag, client.ImageImportOptions{Changes: changes})

	if err == nil {
		err = answered(got)
		_ = got.Close() // it was read to the end
	}

	read.CloseWithError(context.Canceled) // ends the writer in any case

	fillErr := <-filled
	if errors.Is(fillErr, hostimage.ErrIncomplete) {
		return fillErr // the error of the request only repeats it
	}

	if err := errors.Join(err, fillErr); err != nil {
		return err
	}

	if now, err := e.api.ImageInspect(ctx, i.Tag); err == nil && old.ID != "" && old.ID != now.ID {
		// the engine keeps it while a machine uses it
		_, _ = e.api.ImageRemove(ctx, old.ID, client.ImageRemoveOptions{})
	}

	return nil
}

// Forget removes an image that Prepare tagged. It succeeds if the image does not exist, and refuses one of others.
func (e *Engine) Forget(ctx context.Context, tag string) error {
	there, err := e.api.ImageInspect(ctx, tag)
	labelled := there.Config != nil && there.Config.Labels[LabelRole] != ""
	switch {
	case absent(err):
		return nil
	case err != nil:
		return i18n.Errorf("remove the image %s: %w", tag, err)
	case !labelled && !strings.HasPrefix(tag, "roboconf/"): // an image that was pulled has only our tag
		return i18n.Errorf("remove the image %s: roboconf did not make it", tag)
	}

	if _, err := e.api.ImageRemove(ctx, tag, client.ImageRemoveOptions{}); err != nil && !absent(err) {
		return i18n.Errorf("remove the image %s: %w", tag, err)
	}

	return nil
}

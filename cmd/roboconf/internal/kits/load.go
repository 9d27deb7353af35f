package kits

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/kitfile"
	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/docker/transfer"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/runtime/build"
)

// engine is the part of a container engine that loading a kit needs.
type engine interface {
	Processor(ctx context.Context) (string, error)
	Has(ctx context.Context, name string) (bool, error)
	Outline(ctx context.Context, name, platform string) (docker.Outline, error)
	Free(ctx context.Context) (dir string, bytes uint64, known bool)
	Import(ctx context.Context, images map[string]transfer.Manifest, open transfer.Opener) error
	Close() error
}

func connectEngine(ctx context.Context) (engine, error) {
	return docker.Connect(ctx, docker.HostDiscovery(), "")
}

// loader loads a kit.
type loader struct {
	cli.Streams
	version, destDir string
	connect          func(context.Context) (engine, error)
}

// openKit opens a kit. The caller closes the file.
func openKit(file string) (*os.File, *kitfile.Kit, error) {
	info, err := os.Stat(file)
	if err != nil || !info.Mode().IsRegular() { // a pipe would block
		return nil, nil, cmp.Or(cli.Cause(err), kitfile.ErrNoKit)
	}

	f, err := os.Open(file)
	if err != nil {
		return nil, nil, cli.Cause(err)
	}

	k, err := kitfile.Open(f, info.Size())
	if err != nil {
		_ = f.Close() // it was only read
		return nil, nil, err
	}

	return f, k, nil
}

// load verifies a kit, imports the images that the engine lacks, unpacks the projects and exercises, and records them.
// Without an engine, it only unpacks.
func (l loader) load(ctx context.Context, file string) error {
	refuse := func(err error) error { return i18n.Errorf("%s was not loaded: %w", file, err) }

	f, k, err := openKit(file)
	if err != nil {
		return refuse(err)
	}
	defer f.Close()

	var wanted []kitfile.Image
	e, engineErr := l.connect(ctx)
	if engineErr == nil {
		defer e.Close()
		if wanted, err = chooseImages(ctx, e, k.Index); err != nil {
			return refuse(err)
		}
	}

	known, unread := readRecord()
	fingerprint, err := k.Verify(ctx)
	if err = cmp.Or(err, unread); err != nil {
		return refuse(err)
	}

	l.Streams = l.Cleaned()
	l.Print("%s is intact, fingerprint %s", file, fingerprint)

	if err := l.unpackEntries(k, func() error { return l.importImages(ctx, e, k, wanted) }); err != nil {
		return refuse(err)
	}

	if engineErr != nil {
		l.Print("no images were loaded: %s", engineErr)
		l.Print("simulations and their exercises still work; load the kit again when a container engine is running")
	} else {
		l.Print("images: %d loaded, %d already there", len(wanted), len(k.Images)-len(wanted))
	}

	l.printNextSteps(k.Index)
	return known.addAndSave(l.destDir, k.Index)
}

// reservedBytes is the disk space that must stay free for a first lab.
const reservedBytes = 200 << 20

// chooseImages returns the images of a kit that an engine needs, or an error if the engine cannot take them. An image
// that the engine already has is only replaced if it is a build step from another kit, or one of our images that was
// made without network and borrows the programs of the host.
func chooseImages(ctx context.Context, e engine, x kitfile.Index) (wanted []kitfile.Image, err error) {
	if processor, err := e.Processor(ctx); err != nil || processor != x.Processor {
		return nil, cmp.Or(err, i18n.Errorf("its images are for %s, but this engine runs on %s; ask for a kit made "+
			"for this architecture", x.Processor, processor))
	}

	for _, i := range x.Images {
		if !docker.IsTag(i.Name) {
			return nil, kitfile.ErrAltered
		}

		there, err := e.Has(ctx, i.Name)
		if there && strings.HasPrefix(i.Name, "roboconf/") {
			var has docker.Outline
			has, err = e.Outline(ctx, i.Name, "")
			there = slices.Equal(has.Layers, i.Layers) || (!has.Borrows && !strings.HasPrefix(i.Name, build.StepPrefix))
		}

		if err != nil {
			return nil, err
		} else if !there {
			wanted = append(wanted, i)
		}
	}

	needed := uint64(2*totalImageSize(wanted) + reservedBytes) // the engine unpacks the archive first
	if dir, free, known := e.Free(ctx); known && wanted != nil && free < needed {
		return nil, i18n.Errorf("its images need %d MB in %s, which has %d MB free; free up some space there",
			needed/1e6, dir, free/1e6)
	}

	return wanted, nil
}

func (l loader) importImages(ctx context.Context, e engine, k *kitfile.Kit, wanted []kitfile.Image) error {
	if wanted == nil {
		return nil
	}

	manifests := map[string]transfer.Manifest{}
	for _, i := range wanted {
		manifests[i.Name] = i.Manifest
	}

	l.Notify("loading %d MB of images", totalImageSize(wanted)/1e6)
	return e.Import(ctx, manifests, k.Blob)
}

// unpackEntries writes the entries that the folder lacks. It first unpacks them into a temporary folder, then calls
// beforeCommit, and moves them into place only if that succeeds.
func (l loader) unpackEntries(k *kitfile.Kit, beforeCommit func() error) error {
	var lacking []string
	for _, name := range k.Entries() {
		if _, err := os.Lstat(filepath.Join(l.destDir, name)); errors.Is(err, fs.ErrNotExist) {
			lacking = append(lacking, name)
		} else if err != nil {
			return err
		} else {
			l.Print("%s already exists and was left unchanged; use --into to unpack it elsewhere",
				filepath.Join(l.destDir, name))
		}
	}

	if lacking == nil {
		return beforeCommit()
	}

	made := os.MkdirAll(l.destDir, 0o755)
	dir, err := os.MkdirTemp(l.destDir, ".roboconf-kit-")
	if err == nil {
		defer os.RemoveAll(dir)
		err = k.Unpack(dir, lacking)
	}

	if err = cmp.Or(made, err); err != nil {
		return i18n.Errorf("write to %s: %w; choose another folder with --into", l.destDir, cli.Cause(err))
	}

	if err := beforeCommit(); err != nil {
		return err
	}

	for _, name := range lacking {
		if err := os.Rename(filepath.Join(dir, name), filepath.Join(l.destDir, name)); err != nil {
			return err
		}
		l.Print("unpacked %s", filepath.Join(l.destDir, name))
	}

	return nil
}

// printNextSteps prints the commands with which the user continues.
func (l loader) printNextSteps(x kitfile.Index) {
	if x.Version != l.version {
		l.Print("the kit is for roboconf %s, and this is %s; if images are missing, use the program in the kit",
			x.Version, l.version)
	}

	l.Print("Next steps:")
	self, err := os.Executable()
	if found, _ := exec.LookPath("roboconf"); err == nil && !appdir.SameFolder(found, self) {
		l.Print("  %s", "export PATH="+shellword.Join(filepath.Dir(self))+`:"$PATH"`)
	}

	learn := "roboconf learn"
	if x.Course != "" {
		learn += " " + shellword.File(filepath.Join(l.destDir, x.Course))
	}

	l.Print("  %s", "roboconf doctor")
	l.Print("  %s", learn)
}

package kits

import (
	"cmp"
	"context"
	"debug/buildinfo"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/kitfile"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/docker/transfer"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/internal/sys/linuxbin"
)

// choosePrograms finds out for which system each additional program was built. On a system other than Linux, such as
// macOS, this program is one of them.
func (m *kitMaker) choosePrograms(files []string) error {
	m.systems = map[string]string{}

	if self, err := os.Executable(); err == nil && runtime.GOOS != "linux" {
		files = append([]string{self}, files...)
	}

	for _, file := range files {
		info, err := buildinfo.ReadFile(file)
		if err != nil || path.Base(info.Path) != string(linuxbin.Workbench) {
			return i18n.Errorf("%s is not a roboconf executable; use bin/roboconf from an unpacked release", file)
		}

		settings := map[string]string{}
		for _, s := range info.Settings {
			settings[s.Key] = s.Value
		}

		m.systems[settings["GOOS"]+"-"+settings["GOARCH"]] = file
	}

	return nil
}

// programPath returns the path of roboconf in the kit for an additional system, or for Linux if system is "".
func programPath(system string) string {
	name := path.Join(kitfile.Programs, system, string(linuxbin.Workbench))
	if strings.HasPrefix(system, "windows") {
		name += ".exe"
	}
	return name
}

// addPrograms adds the programs to the kit, arranged so that each finds the Linux programs for containers in its own
// folder.
func (m *kitMaker) addPrograms(ctx context.Context, w *kitfile.Writer) error {
	systems := slices.Sorted(maps.Keys(m.systems))
	for _, p := range []linuxbin.Program{linuxbin.Workbench, linuxbin.Agent} {
		file, err := reach.Programs(m.Report).Find(ctx, m.index.Processor, p)
		if err != nil && p == linuxbin.Agent {
			continue // roboconf is an agent too
		}
		if err != nil {
			return err
		}

		if err := linuxbin.Check(file, m.index.Processor); err != nil {
			return err
		}

		if err := w.AddFile(path.Join(kitfile.Programs, string(p)), file, 0o755); err != nil {
			return err
		}

		for _, system := range systems {
			name := path.Join(kitfile.Programs, system, string(p)+"-linux-"+m.index.Processor)
			if err := w.AddLink(name, "../"+string(p)); err != nil {
				return err
			}
		}
	}

	for _, system := range systems {
		if err := w.AddFile(programPath(system), m.systems[system], 0o755); err != nil {
			return err
		}
	}

	return nil
}

// addFiles adds the projects and the packed exercises from the work folder to the kit.
func (m *kitMaker) addFiles(w *kitfile.Writer) error {
	return fs.WalkDir(os.DirFS(m.filesPath("")), ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}

		if target, err := os.Readlink(m.filesPath(name)); err == nil {
			return w.AddLink(path.Join(kitfile.Files, name), target)
		}

		info, err := d.Info()
		if err != nil {
			return err
		}

		return w.AddFile(path.Join(kitfile.Files, name), m.filesPath(name), info.Mode())
	})
}

// addImages adds images to the kit. Their temporary files are beside the kit, because /tmp is often small.
func (m *kitMaker) addImages(ctx context.Context, e *docker.Engine, w *kitfile.Writer, images map[string]string) error {
	var sources []string
	for _, name := range slices.Sorted(maps.Keys(images)) {
		outline, err := e.Outline(ctx, images[name], "")
		if err != nil {
			return err
		}
		sources = append(sources, images[name])
		m.index.Images = append(m.index.Images, kitfile.Image{Name: name, Layers: outline.Layers})
	}

	dir := filepath.Dir(m.file)
	return e.ExportAll(ctx, sources, dir, func(exported []transfer.Image) error {
		for n, i := range exported {
			m.index.Images[n].Manifest = i.Manifest()
			for _, b := range transfer.Blobs(i.Manifest()) {
				if err := cmp.Or(w.AddBlob(b, i.Open(b), dir), ctx.Err()); err != nil {
					return err
				}
			}
		}

		return nil
	})
}

// writeKit writes the kit, and prints a summary of it.
func (m *kitMaker) writeKit(ctx context.Context, e *docker.Engine, images map[string]string) error {
	m.Notify("saving %s", m.file)
	var fingerprint string
	err := cli.WriteFileAtomically(m.file, func(to io.Writer) error {
		w, err := kitfile.NewWriter(to)
		if err != nil {
			return err
		}

		if err := m.addPrograms(ctx, w); err != nil {
			return err
		}

		if err := m.addFiles(w); err != nil {
			return err
		}

		if err := m.addImages(ctx, e, w, images); err != nil {
			return err
		}

		fingerprint, err = w.Close(m.index)
		if err != nil {
			return err
		}

		return ctx.Err()
	})

	info, missing := os.Stat(m.file)
	if err = cmp.Or(err, missing); err != nil {
		return err
	}

	m.Print("%s: %d MB, fingerprint %s", m.file, info.Size()/1e6, fingerprint)
	m.printSummary()
	return nil
}

// printSummary prints the contents of the kit, the warnings, and the commands with which students begin.
func (m *kitMaker) printSummary() {
	systems := slices.Sorted(maps.Keys(m.systems))
	line := func(text i18n.Text) { m.Print("  %s", text) }
	line(i18n.Textf("programs: %s", strings.Join(append([]string{"linux-" + m.index.Processor}, systems...), ", ")))
	line(i18n.Textf("images: %d, %d MB unpacked, only for engines on %s",
		len(m.index.Images), totalImageSize(m.index.Images)/1e6, m.index.Processor))

	for _, kind := range kinds {
		var names []string
		for _, s := range m.subjects {
			if s.kind == kind {
				names = append(names, s.name)
			}
		}

		if names != nil {
			line(kind.listLine(names))
		}
	}

	for _, text := range m.warnings {
		line(text)
	}

	file := shellword.File(filepath.Base(m.file))
	m.Print("Students start with:")
	line(i18n.Raw("tar xf " + file + " " + kitfile.Programs))
	line(i18n.Raw(programPath("") + " kit load " + file))

	for _, system := range systems {
		line(i18n.Textf("on %s, the program is %s", system, programPath(system)))
	}
}

// totalImageSize returns the size of the images in bytes. Shared layers count once.
func totalImageSize(images []kitfile.Image) (size int64) {
	var manifests []transfer.Manifest
	for _, i := range images {
		manifests = append(manifests, i.Manifest)
	}

	for _, b := range transfer.Blobs(manifests...) {
		size += b.Size
	}

	return size
}

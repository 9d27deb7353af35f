package saves

import (
	"archive/tar"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/roboconf/workbench/docker/dockerfile"
	"github.com/roboconf/workbench/internal/codec/tarfile"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/runtime/patch"
)

// compiler repeats the last step of a Dockerfile stage in a container that keeps the caches of that step.
type compiler struct {
	dockerfile.Compiler
	cancel context.CancelFunc
	ready  chan struct{} // closed when scratch and programs are set

	scratch Scratch // nil if the container could not be started
	// programs are the Outputs that are files. It is nil if the step does not work in the container.
	programs []string
	// lastSave is the last save that was compiled, or 0.
	lastSave int
	// results are the programs that were compiled for lastSave.
	results []patch.File
	failure error
}

var errNoCompiler = errors.New("the step only works in a build")

// startCompiler returns a compiler, and runs its step once in the background. This fills the caches, and shows whether
// the step works in the container.
func startCompiler(ctx context.Context, lab Lab, component string, stage dockerfile.Compiler) *compiler {
	c := &compiler{Compiler: stage, ready: make(chan struct{})}
	ctx, c.cancel = context.WithCancel(ctx)
	go func() {
		defer close(c.ready)

		scratch, err := lab.OpenStage(ctx, component, stage.Stage)
		if err != nil {
			return
		}

		c.scratch = scratch

		// An output folder may only contain source, which is copied like all other source. go build also touches a
		// program that has not changed.
		script := fmt.Sprintf(`tar --help >/dev/null 2>&1 && begun=$(mktemp) && (%s
) >&2 && for f in %s; do
if [ -f "$f" ]; then echo "$f"; elif [ -n "$(find "$f" -type f -newer "$begun")" ]; then exit 1; fi
done`, stage.Command, shellword.Join(slices.Sorted(maps.Keys(stage.Outputs))...))

		if out, err := scratch.Run(ctx, script, nil); err == nil {
			c.programs = splitLines(string(out))
		}
	}()

	return c
}

func splitLines(text string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return r == '\n' })
}

func (c *compiler) close() {
	c.cancel()
	<-c.ready
	if c.scratch != nil {
		_ = c.scratch.Close(context.Background()) // the engine also removes it when this process exits
	}
}

// compile applies the changes up to a save in the container, repeats the step, and returns the compiled programs. It
// returns errNoCompiler if a full build is needed instead.
func (c *compiler) compile(ctx context.Context, save int, changes []change) ([]patch.File, error) {
	<-c.ready

	if len(c.programs) == 0 {
		return nil, errNoCompiler
	}

	input, replaced, err := packChanges(changes)
	if len(replaced) == 0 || err != nil {
		return c.results, cmp.Or(err, c.failure)
	}

	script := fmt.Sprintf("rm -rf %s && tar -xmf - -C / && cat >/dev/null && (%s\n) >&2 && tar -chf - %s",
		shellword.Join(replaced...), c.Command, shellword.Join(c.programs...))
	if len(script) > maxScriptLength {
		return nil, errNoCompiler
	}

	var out []byte
	out, c.failure = c.scratch.Run(ctx, script, input)
	if c.failure == nil {
		c.results, c.failure = c.unpackPrograms(out)
	}

	c.lastSave = save
	return c.results, c.failure
}

// maxScriptLength keeps the arguments of rm below the lowest limit of any system (ARG_MAX in execve(2)).
const maxScriptLength = 120 << 10

// packChanges returns a tar archive of the changed files, and the paths of both the changed and the removed files.
func packChanges(changes []change) (archive []byte, paths []string, err error) {
	var out bytes.Buffer
	w := tar.NewWriter(&out)

	// The tar of BusyBox refuses an empty archive.
	err = w.WriteHeader(&tar.Header{Name: "tmp", Typeflag: tar.TypeDir, Mode: 0o1777})
	for _, c := range changes {
		for _, p := range c.Compiled {
			f := c.toPatchFile(p)
			h := tar.Header{Name: f.Path[1:], Typeflag: tar.TypeSymlink, Mode: int64(f.Mode), Linkname: f.Target}
			paths = append(paths, f.Path)

			if f.Kind == patch.Removed || err != nil {
				continue
			}

			if f.Kind == patch.Regular {
				f.Content, err = os.ReadFile(f.Source)
				h.Typeflag = tar.TypeReg
			}

			if err == nil {
				err = tarfile.AddBytes(w, h, f.Content)
			}
		}
	}

	err = cmp.Or(err, w.Close())
	return out.Bytes(), paths, err
}

// unpackPrograms reads the compiled programs from a tar archive, and gives them the paths and owners that they have in
// the image.
func (c *compiler) unpackPrograms(archive []byte) (files []patch.File, err error) {
	r := tar.NewReader(bytes.NewReader(archive))
	for _, name := range c.programs {
		h, err := r.Next()
		if err != nil {
			return nil, err
		}

		p := c.Outputs[name]
		f := patch.File{Path: p.Path, Owner: p.Owner, Mode: cmp.Or(p.Mode, h.FileInfo().Mode().Perm())}
		f.Content = make([]byte, h.Size)
		if _, err := io.ReadFull(r, f.Content); err != nil {
			return nil, err
		}

		files = append(files, f)
	}

	return files, nil
}

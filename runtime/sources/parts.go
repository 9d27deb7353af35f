package sources

import (
	"archive/tar"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/roboconf/workbench/internal/gitfiles"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/parallel"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/runtime/message"
)

// Part is a file, a symbolic link or a pack, which is a tar archive of several files. See message.File for its fields.
type Part struct {
	// Name is the path in the source. A pack has the name of its first file.
	Name   string `json:"name"`
	Mode   string `json:"mode"`
	Size   int64  `json:"size"`
	SHA256 string `json:"sha256"`

	// dir is the source folder, or the folder of the stored parts.
	dir   string
	files []gitfiles.File // nil for a stored part
}

// These numbers control how files are grouped into packs. The weight of a file is its size plus fileWeight. Changing
// them changes the version of every large source.
const (
	maxUnpackedFiles = 2000    // a source with at most this many files has no packs
	packSize         = 1 << 20 // the mean weight of a pack; a larger file is a separate part
	fileWeight       = 8 << 10 // the weight of a file besides its bytes
)

// errChanged means that files changed after they were listed or hashed.
var errChanged = i18n.Errorf("it changed while it was read; try again")

// retryIfChanged calls read up to three times while it fails with errChanged, which happens when the user saves a file
// in the meantime.
func retryIfChanged(read func() error) (err error) {
	for range 3 {
		if err = read(); !errors.Is(err, errChanged) {
			break
		}
	}
	return err
}

// Read returns the parts of a source of the application in a folder, sorted by name. It does not read the files of a
// large source that have not changed since the last call.
func Read(ctx context.Context, app string, loaded *load.Result, name string) (parts []Part, err error) {
	s := newSource(app, loaded, name)
	if isStored(s.modelDir) {
		return readStored(s.modelDir, name)
	}

	if info, err := os.Stat(s.dir); err != nil || !info.IsDir() {
		return nil, i18n.Errorf("there is no source folder %s", s.dir)
	}

	err = retryIfChanged(func() error {
		begun := time.Now()

		files, refused := s.listFiles(ctx)
		if err := refusalError(refused); err != nil {
			return err
		}

		parts = s.splitIntoParts(files)
		return s.computeDigests(ctx, parts, begun)
	})

	return parts, err
}

// splitIntoParts groups sorted files into parts. Where a pack ends depends only on the name and size of its last file,
// so a new or changed file changes one pack, and rarely two.
func (s source) splitIntoParts(files []gitfiles.File) (parts []Part) {
	classOf := s.packClassifier()
	// openPacks maps each class to the index of the pack that takes its next file.
	openPacks := map[string]int{}
	for i, f := range files {
		one := files[i : i+1 : i+1]

		if len(files) <= maxUnpackedFiles || f.Info.Size() >= packSize {
			parts = append(parts, Part{Name: f.Name, Mode: modeOf(f.Info), dir: s.dir, files: one})
			continue
		}

		class := classOf(f.Name)
		if at, ok := openPacks[class]; ok {
			parts[at].files = append(parts[at].files, f)
		} else {
			openPacks[class] = len(parts)
			parts = append(parts, Part{Name: f.Name, Mode: message.ModePack, dir: s.dir, files: one})
		}

		if sum := sha256.Sum256([]byte(f.Name)); int64(binary.BigEndian.Uint32(sum[:])%packSize) < f.Info.Size()+
			fileWeight {
			delete(openPacks, class)
		}
	}

	return parts
}

// packClassifier returns a function whose result is equal for files that may share a pack. The patterns of the sync key
// then match the name of a pack exactly if they match all of its files.
func (s source) packClassifier() func(name string) string {
	var patterns []string
	for component, o := range s.loaded.Overlays { // sorted below
		if sync := s.loaded.App.Graph.Policy(component).Sync; o.Git && o.Source == s.name && sync != "" {
			patterns = append(patterns, sync)
		}
	}

	slices.Sort(patterns)
	patterns = slices.Compact(patterns)
	return func(name string) (class string) {
		for _, sync := range patterns {
			class += strconv.FormatBool(model.Policy{Sync: sync}.Synced(load.SourceFiles + "/" + name))
		}
		return class
	}
}

// normalizedPermissions returns the permissions of a file, readable for its owner and not writable for anyone else.
// Write access for others only comes from the user's umask.
func normalizedPermissions(info fs.FileInfo) fs.FileMode { return info.Mode().Perm()&^0o022 | 0o400 }

func modeOf(info fs.FileInfo) string {
	if info.Mode()&fs.ModeSymlink != 0 {
		return message.ModeLink
	}
	return message.ModeOf(normalizedPermissions(info))
}

// computeDigests sets the size and digest of each part in place, and updates the cache. listed is the time just before
// the files were listed.
func (s source) computeDigests(ctx context.Context, parts []Part, listed time.Time) error {
	known := s.openCache(parts, listed)
	var unknown []*Part
	for i := range parts {
		if !known.fillFromCache(&parts[i]) {
			unknown = append(unknown, &parts[i])
		}
	}

	for p, err := range parallel.Map(unknown, func(p *Part) (err error) {
		p.SHA256, p.Size, err = p.writeAndHash(io.Discard)
		return err
	}) {
		if err = errors.Join(err, ctx.Err()); err != nil {
			return err
		}
		known.add(*p)
	}

	known.save()
	return nil
}

// byteCounter counts the bytes that are written to it.
type byteCounter struct{ n int64 }

func (c *byteCounter) Write(data []byte) (int, error) {
	c.n += int64(len(data))
	return len(data), nil
}

// writeAndHash writes the content of a part to w, and returns its digest and size.
func (p Part) writeAndHash(w io.Writer) (digest string, size int64, err error) {
	sum := sha256.New()
	count := &byteCounter{}
	err = p.Write(io.MultiWriter(w, sum, count))
	return hex.EncodeToString(sum.Sum(nil)), count.n, err
}

// Write writes the content of a part.
func (p Part) Write(w io.Writer) error {
	buffer := make([]byte, 32<<10)
	switch {
	case p.files == nil:
		return copyFile(w, filepath.Join(p.dir, p.SHA256), p.Size, buffer)
	case p.Mode == message.ModeLink:
		target, err := p.linkTarget(p.files[0])
		if err == nil {
			_, err = io.WriteString(w, target)
		}
		return err
	case p.Mode != message.ModePack:
		return copyFile(w, filepath.Join(p.dir, p.Name), p.files[0].Info.Size(), buffer)
	}

	pack := tar.NewWriter(w)
	for _, f := range p.files {
		if err := p.addToPack(pack, f, buffer); err != nil {
			return err
		}
	}

	return pack.Close()
}

// addToPack adds a file to a pack. Times and owners are left out, so that equal files give an equal pack everywhere.
func (p Part) addToPack(pack *tar.Writer, f gitfiles.File, buffer []byte) (err error) {
	header := tar.Header{Name: load.SourceFiles + "/" + f.Name, Format: tar.FormatPAX}

	if f.Info.Mode()&fs.ModeSymlink != 0 {
		header.Typeflag = tar.TypeSymlink
		header.Linkname, err = p.linkTarget(f)
		if err != nil {
			return err
		}
		return pack.WriteHeader(&header)
	}

	header.Size = f.Info.Size()
	header.Mode = int64(normalizedPermissions(f.Info))

	if err := pack.WriteHeader(&header); err != nil {
		return err
	}

	return copyFile(pack, filepath.Join(p.dir, f.Name), header.Size, buffer)
}

func (p Part) linkTarget(link gitfiles.File) (string, error) {
	target, err := os.Readlink(filepath.Join(p.dir, link.Name))
	if errors.Is(err, fs.ErrNotExist) {
		err = i18n.Errorf("read %s: %w", link.Name, errChanged)
	}
	return filepath.ToSlash(target), err
}

// copyFile copies a file to w. It returns errChanged if the file is missing or does not have the expected size.
func copyFile(w io.Writer, name string, size int64, buffer []byte) error {
	f, err := os.Open(name)
	if errors.Is(err, fs.ErrNotExist) {
		return i18n.Errorf("read %s: %w", name, errChanged)
	} else if err != nil {
		return err
	}

	defer f.Close()

	n, err := io.CopyBuffer(w, io.LimitReader(f, size), buffer)
	if more, _ := f.Read(buffer[:1]); err == nil && (n < size || more > 0) {
		return i18n.Errorf("read %s: %w", name, errChanged)
	}

	return err
}

// Package datacopy copies the data of an application from the stage of one place to that of another.
//
// The receiver lists the files that it has, and the sender only sends those that differ. A first copy can therefore be
// made while the application runs, which leaves little to send once it is stopped.
package datacopy

import (
	"archive/tar"
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/internal/codec/tarfile"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/target"
)

// Inventory describes the data in a stage.
type Inventory struct {
	Parts []target.BackupPart
	// Files has every entry below target.StageData, by its relative path.
	Files map[string]File
	// Archived has the entries of the parts that are archives, below the folder of their part. The archives themselves
	// cannot be compared, because a platform packs them anew.
	Archived map[string]File
}

// File is a file, a folder or a link.
type File struct {
	Type string // as %y of find(1) prints it
	Size int64  // 0 unless it is a regular file
	// Content is the SHA-256 of a regular file, or the target of a link.
	Content string
	// Attributes are the mode, the owner and the time of the last change.
	Attributes string
}

const (
	regularFile  = "f"
	folder       = "d"
	symbolicLink = "l"
)

// listScript prints five fields for each entry: type, size, attributes, target and path.
const listScript = `mkdir -p "$1"; cd "$1"; find . -mindepth 1 -printf '%y\0%s\0%m %U %G %T@\0%l\0%P\0'`

// sumScript prints the checksum of each file. Each worker has a file for its output, so that their lines do not mix.
const sumScript = `cd "$1"; sums=$(mktemp -d -p "$2")
find . -type f -print0 | xargs -0 -r -n 64 -P "$(nproc)" bash -c 'sha256sum -z -- "$@" >>"$0/$$"' "$sums"
find "$sums" -type f -exec cat {} +
rm -r "$sums"`

// takeInventory lists the data in a stage, and computes their checksums.
func takeInventory(ctx context.Context, stage target.Stage, parts []target.BackupPart) (Inventory, error) {
	var list, sums strings.Builder
	args := []string{target.StageData, target.StageDir}

	if err := stage.Run(ctx, target.StageScript{Text: listScript, Args: args, Out: &list}); err != nil {
		return Inventory{}, i18n.Errorf("list the files: %w", err)
	}
	if err := stage.Run(ctx, target.StageScript{Text: sumScript, Args: args, Out: &sums}); err != nil {
		return Inventory{}, i18n.Errorf("compute the checksums: %w", err)
	}

	files, err := parseFiles(list.String(), sums.String())
	if err != nil {
		return Inventory{}, err
	}

	inv := Inventory{Parts: parts, Files: files, Archived: map[string]File{}}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if !inv.isArchive(name) {
			continue
		}

		if err := inv.addArchive(ctx, stage, name); err != nil {
			return Inventory{}, i18n.Errorf("read %s: %w", name, err)
		}
	}

	return inv, nil
}

var errListing = i18n.Errorf("the list of the files is incomplete")

// parseFiles combines the output of listScript and sumScript.
func parseFiles(list, sums string) (map[string]File, error) {
	const fieldsPerEntry = 5

	fields := strings.Split(list, "\x00")
	if len(fields)%fieldsPerEntry != 1 || fields[len(fields)-1] != "" {
		return nil, errListing
	}

	checksums := map[string]string{}
	for line := range strings.SplitSeq(sums, "\x00") {
		if sum, name, found := strings.Cut(line, "  ./"); found {
			checksums[name] = sum
		}
	}

	files := map[string]File{}
	for entry := range slices.Chunk(fields[:len(fields)-1], fieldsPerEntry) {
		f := File{Type: entry[0], Attributes: entry[2], Content: entry[3]}
		name := entry[4]

		if f.Type == regularFile {
			size, err := strconv.ParseInt(entry[1], 10, 64)
			if err != nil || checksums[name] == "" {
				return nil, errListing
			}

			f.Size = size
			f.Content = checksums[name]
		}

		files[name] = f
	}

	return files, nil
}

// partOf returns the part that a path of the inventory belongs to.
func (inv Inventory) partOf(name string) (target.BackupPart, bool) {
	dir, _, _ := strings.Cut(name, "/")
	at := slices.IndexFunc(inv.Parts, func(p target.BackupPart) bool { return p.Dir == dir })
	if at < 0 {
		return target.BackupPart{}, false
	}

	return inv.Parts[at], true
}

func holdsArchives(p target.BackupPart) bool {
	return p.Kind == target.BackupDataDir || p.Kind == target.BackupWritten
}

func (inv Inventory) isArchive(name string) bool {
	part, _ := inv.partOf(name)
	return holdsArchives(part) && inv.Files[name].Type == regularFile && path.Ext(name) == ".tar"
}

// addArchive adds the files and links in an archive of the stage.
func (inv Inventory) addArchive(ctx context.Context, stage target.Stage, name string) error {
	read := func(w io.Writer) error {
		return stage.Run(ctx, target.StageScript{Text: `cat "$1/$2"`, Args: []string{target.StageData, name}, Out: w})
	}

	return Pipe(read, func(r io.Reader) error {
		dir, _, _ := strings.Cut(name, "/")
		archive := tar.NewReader(r)

		for head, err := range tarfile.Entries(archive) {
			if err != nil {
				return err
			}

			switch entry := path.Join(dir, head.Name); head.Typeflag {
			case tar.TypeSymlink:
				inv.Archived[entry] = File{Type: symbolicLink, Content: head.Linkname}

			case tar.TypeReg:
				sum := sha256.New()
				if _, err := io.Copy(sum, archive); err != nil {
					return err
				}

				inv.Archived[entry] = File{Type: regularFile, Size: head.Size, Content: fmt.Sprintf("%x", sum.Sum(nil))}
			}
		}

		_, err := io.Copy(io.Discard, r) // An archive ends with padding.
		return err
	})
}

// contents returns the files that the application sees in some parts, without their attributes.
func (inv Inventory) contents(parts []target.BackupPart) map[string]File {
	selected := Inventory{Parts: parts}
	contents := map[string]File{}

	for name, f := range inv.Files {
		if part, isSelected := selected.partOf(name); isSelected && !holdsArchives(part) {
			f.Attributes = ""
			contents[name] = f
		}
	}

	for name, f := range inv.Archived {
		if _, isSelected := selected.partOf(name); isSelected {
			contents[name] = f
		}
	}

	return contents
}

// compare returns an error that names the files which are missing, additional or different in a copy.
func compare(original, copied Inventory) error {
	want := original.contents(original.Parts)
	got := copied.contents(original.Parts)

	var differing []string
	for name, f := range want {
		// A cluster makes no volume for an empty folder that the model does not name.
		part, _ := original.partOf(name)
		isOptional := f.Type == folder && part.Kind == target.BackupAnonymous && got[part.Dir] == File{}

		if got[name] != f && !isOptional {
			differing = append(differing, original.describe(name))
		}
	}

	for name := range got {
		if _, isWanted := want[name]; !isWanted {
			differing = append(differing, original.describe(name))
		}
	}

	if differing == nil {
		return nil
	}

	slices.Sort(differing)
	return i18n.Errorf("the copy differs from the original in %s", api.Few(differing))
}

// describe returns a path of the inventory as users know it, such as /db:/var/lib/postgresql/PG_VERSION.
func (inv Inventory) describe(name string) string {
	part, _ := inv.partOf(name)
	_, below, _ := strings.Cut(name, "/")

	return part.Path + ":" + path.Join(cmp.Or(part.Folder, part.Name), below)
}

// size returns the number of regular files, and their size in the stage.
func (inv Inventory) size() (files int, bytes int64) {
	for _, f := range inv.contents(inv.Parts) {
		if f.Type == regularFile {
			files++
		}
	}

	for _, f := range inv.Files {
		bytes += f.Size
	}

	return files, bytes
}

// changesSince returns the sorted paths that a stage with an earlier inventory lacks, and their size. All folders are
// among them, because extracting a file changes its folder.
func (inv Inventory) changesSince(earlier Inventory) (names []string, bytes int64) {
	for name, f := range inv.Files {
		if f.Type == folder || earlier.Files[name] != f {
			names = append(names, name)
			bytes += f.Size
		}
	}

	slices.Sort(names)
	return names, bytes
}

// outdatedIn returns the sorted paths that a stage with an earlier inventory must remove.
func (inv Inventory) outdatedIn(earlier Inventory) (names []string) {
	for name, f := range earlier.Files {
		now := inv.Files[name]
		if staysFolder := f.Type == folder && now.Type == folder; !staysFolder && now != f {
			names = append(names, name)
		}
	}

	slices.Sort(names)
	return names
}

// nulTerminated returns a list as find -print0 writes it.
func nulTerminated(names []string) io.Reader {
	var text strings.Builder
	for _, name := range names {
		text.WriteString(name + "\x00")
	}

	return strings.NewReader(text.String())
}

// Pipe connects write to read. If both fail, it returns the error that came first.
func Pipe(write func(io.Writer) error, read func(io.Reader) error) error {
	in, out := io.Pipe()
	written := make(chan error, 1)

	go func() {
		err := write(out)
		written <- err
		out.CloseWithError(err)
	}()

	readErr := read(in)

	select {
	case writeErr := <-written:
		return cmp.Or(writeErr, readErr)
	default:
	}

	in.Close()
	writeErr := <-written

	return cmp.Or(readErr, writeErr)
}

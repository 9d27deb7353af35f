// Package kitfile implements the file format of a kit.
//
// A kit is a plain tar archive, so that its programs can be unpacked without running them. Its first member has the
// version of the format, and its last member has the SHA-256 of all bytes before it. Each layer is stored once,
// compressed with zstd.
package kitfile

import (
	"archive/tar"
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"hash"
	"io"
	"io/fs"
	"os"
	"time"

	"github.com/klauspost/compress/zstd"

	"github.com/roboconf/workbench/docker/transfer"
	"github.com/roboconf/workbench/internal/codec/tarfile"
)

// Format is the version of the format.
const Format = 1

// Programs is the folder of the programs, and Files is the folder of the projects and packed exercises.
const (
	Programs = "roboconf-kit"
	Files    = dataDir + "files"
)

const (
	dataDir      = "roboconf-data/"
	formatName   = dataDir + "format"
	indexName    = dataDir + "index.json"
	sumName      = dataDir + "sha256"
	tarBlockSize = 512
)

// Index describes a kit.
type Index struct {
	Version   string   `json:"version"`            // the version of its programs
	Processor string   `json:"processor"`          // the CPU architecture of its images, as in GOARCH
	Course    string   `json:"course,omitempty"`   // a name in Files
	Projects  []string `json:"projects,omitempty"` // names in Files
	Images    []Image  `json:"images,omitempty"`
}

// Entries returns the names in Files.
func (x Index) Entries() (names []string) {
	if x.Course != "" {
		names = []string{x.Course}
	}
	return append(names, x.Projects...)
}

// Image is an image of a kit.
type Image struct {
	Name     string            `json:"name"`
	Layers   []string          `json:"layers"` // as an engine lists them; image IDs differ between engines
	Manifest transfer.Manifest `json:"manifest"`
}

func blobName(b transfer.Blob) string { return dataDir + "blobs/" + b.Digest.Encoded() + ".zst" }

// Writer writes a kit.
type Writer struct {
	to    io.Writer
	sum   hash.Hash
	out   *tar.Writer
	blobs map[string]bool
}

// NewWriter begins a kit by writing its first member.
func NewWriter(to io.Writer) (*Writer, error) {
	w := &Writer{to: to, sum: sha256.New(), blobs: map[string]bool{}}
	w.out = tar.NewWriter(io.MultiWriter(to, w.sum))
	return w, writeText(w.out, formatName, fmt.Appendln(nil, Format))
}

// memberTime is the modification time of all members. GNU tar warns about the time 0, and about times that are in the
// future for a laptop with a wrong clock.
var memberTime = time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC)

func writeMember(out *tar.Writer, name string, mode fs.FileMode, size int64, content io.Reader) error {
	return tarfile.Add(out, &tar.Header{Name: name, Size: size, Mode: int64(mode), ModTime: memberTime}, content)
}

func writeText(out *tar.Writer, name string, text []byte) error {
	return writeMember(out, name, 0o644, int64(len(text)), bytes.NewReader(text))
}

// Permissions returns the permissions that a file has in a kit. Of the original mode, only the execute permission is
// kept.
func Permissions(mode fs.FileMode) fs.FileMode {
	if mode&0o100 != 0 {
		return 0o755
	}
	return 0o644
}

// AddFile adds a copy of a regular file.
func (w *Writer) AddFile(name, file string, mode fs.FileMode) error {
	f, err := os.Open(file)
	if err != nil {
		return err
	}
	defer f.Close()

	info, err := f.Stat()
	if err != nil {
		return err
	}

	return writeMember(w.out, name, Permissions(mode), info.Size(), f)
}

// AddLink adds a symbolic link.
func (w *Writer) AddLink(name, target string) error {
	return w.out.WriteHeader(&tar.Header{
		Typeflag: tar.TypeSymlink,
		Name:     name,
		Linkname: target,
		Mode:     0o777,
		ModTime:  memberTime,
	})
}

// AddBlob compresses and adds a blob, unless the kit already has it. The blob passes through a temporary file in dir,
// because a tar header needs the size in advance.
func (w *Writer) AddBlob(b transfer.Blob, content io.Reader, dir string) error {
	if w.blobs[blobName(b)] {
		return nil
	}

	w.blobs[blobName(b)] = true

	spool, err := os.CreateTemp(dir, ".roboconf-layer-")
	if err != nil {
		return err
	}
	defer os.Remove(spool.Name())

	small, _ := zstd.NewWriter(spool) // it has no options
	_, err = io.CopyN(small, content, b.Size)
	if err = cmp.Or(err, small.Close(), spool.Close()); err != nil {
		return err
	}

	return w.AddFile(blobName(b), spool.Name(), 0)
}

// Close writes the index and the checksum, and returns the fingerprint of the kit.
func (w *Writer) Close(x Index) (string, error) {
	text, err := json.Marshal(x)
	if err = cmp.Or(err, writeText(w.out, indexName, text), w.out.Flush()); err == nil {
		_, err = w.to.Write(trailer(w.sum.Sum(nil)))
	}
	return fingerprint(w.sum.Sum(nil)), err
}

// trailer returns the last member, which has the checksum, followed by the end of the archive.
func trailer(sum []byte) []byte {
	var end bytes.Buffer
	out := tar.NewWriter(&end)
	_ = cmp.Or(writeText(out, sumName, fmt.Appendf(nil, "%x\n", sum)), out.Close()) // writing to a Buffer cannot fail
	return end.Bytes()
}

func fingerprint(sum []byte) string { return fmt.Sprintf("%x-%x-%x", sum[:4], sum[4:8], sum[8:12]) }

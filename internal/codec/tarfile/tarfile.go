// Package tarfile has the steps that the users of archive/tar share.
//
// It sets no defaults in headers, because the bytes of some archives go into hashes.
package tarfile

import (
	"archive/tar"
	"bytes"
	"errors"
	"io"
	"iter"
)

// Entries yields the header of each remaining entry of an archive. The body of the loop reads the content of the entry
// from archive. After an error, which comes with a nil header, the iteration stops.
func Entries(archive *tar.Reader) iter.Seq2[*tar.Header, error] {
	return func(yield func(*tar.Header, error) bool) {
		for {
			header, err := archive.Next()
			if errors.Is(err, io.EOF) {
				return
			}
			if err != nil {
				yield(nil, err)
				return
			}

			if !yield(header, nil) {
				return
			}
		}
	}
}

// Add writes an entry with exactly header.Size bytes of content. It returns io.EOF if content has fewer.
func Add(archive *tar.Writer, header *tar.Header, content io.Reader) error {
	if err := archive.WriteHeader(header); err != nil {
		return err
	}

	_, err := io.CopyN(archive, content, header.Size)
	return err
}

// AddBytes is like Add for content in memory, and sets the size in the header.
func AddBytes(archive *tar.Writer, header tar.Header, content []byte) error {
	header.Size = int64(len(content))
	return Add(archive, &header, bytes.NewReader(content))
}

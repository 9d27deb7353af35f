package datacopy

import (
	"bufio"
	"encoding/gob"
	"io"

	"github.com/klauspost/compress/zstd"

	"github.com/roboconf/workbench/internal/i18n"
)

const streamFormat = 1

// Header begins each stream. In the stream of a sender, a tar archive with the changed files follows. Headers are
// encoded with gob, because the names of files need not be valid UTF-8.
type Header struct {
	Format    int
	Inventory Inventory
	// Attempt is 0 for data that were still changing, see api.Move.
	Attempt int
	Omitted []i18n.Text
}

// writeStream writes a compressed stream with a header. content adds the rest, and may be nil.
func writeStream(w io.Writer, h Header, content func(io.Writer) error) error {
	compressed, err := zstd.NewWriter(w, zstd.WithEncoderLevel(zstd.SpeedFastest))
	if err != nil {
		return err
	}
	defer compressed.Reset(io.Discard) // After an error, the stream must not get a valid end.

	h.Format = streamFormat
	if err := gob.NewEncoder(compressed).Encode(h); err != nil {
		return err
	}

	if content != nil {
		if err := content(compressed); err != nil {
			return err
		}
	}

	return compressed.Close()
}

// readStream passes the header of a stream and its remaining content to read.
func readStream(r io.Reader, read func(Header, io.Reader) error) error {
	plain, err := zstd.NewReader(r, zstd.WithDecoderConcurrency(1))
	if err != nil {
		return err
	}
	defer plain.Close()

	var h Header
	content := bufio.NewReaderSize(plain, 1<<20) // With this reader, gob reads no more than the header.

	if err := gob.NewDecoder(content).Decode(&h); err != nil {
		return i18n.Errorf("read the list of the files: %w", err)
	}
	if h.Format != streamFormat {
		return i18n.Errorf("the two places run different versions of roboconf; use the newer one for the move")
	}

	return read(h, content)
}

// ReadInventory reads what Receiver.WriteInventory has written.
func ReadInventory(r io.Reader) (inv Inventory, err error) {
	err = readStream(r, func(h Header, _ io.Reader) error {
		inv = h.Inventory
		return nil
	})

	return inv, err
}

package sources

import (
	"archive/tar"
	"bytes"
	"io"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/internal/codec/tarfile"
	"github.com/roboconf/workbench/model/load"
)

// Unpack calls visit for each file in a pack, with its path in the source. The content of a link is its target.
func (p Part) Unpack(visit func(name string, executable bool, content []byte)) error {
	var whole bytes.Buffer
	if err := p.Write(&whole); err != nil {
		return err
	}

	pack := tar.NewReader(&whole)
	for h, err := range tarfile.Entries(pack) {
		if err != nil {
			return err
		}

		const largest = 1 << 20 // Larger files are never in a pack.
		data, err := io.ReadAll(io.LimitReader(pack, largest))
		if err != nil {
			return err
		}

		visit(strings.TrimPrefix(h.Name, load.SourceFiles+"/"), h.Mode&0o100 != 0, append(data, h.Linkname...))
	}

	return nil
}

// Executable reports whether a part is a single file that may be executed.
func (p Part) Executable() bool {
	mode, _ := strconv.ParseUint(p.Mode, 8, 32) // Links and packs have no numeric mode.
	return mode&0o100 != 0
}

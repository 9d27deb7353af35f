package journal

import (
	"errors"
	"fmt"

	"github.com/roboconf/workbench/internal/codec/wal"
)

// A file consists of a header and records. The first byte of a record is its kind.
const (
	kindHeader    = 'A' // snapshot: header
	kindImage     = 'I' // snapshot: state of the agent
	kindInbox     = 'M' // snapshot: a message that no step has handled
	kindOutbox    = 'P' // snapshot: an unconfirmed publication
	kindEnd       = 'Z' // snapshot: end
	kindStep      = 'S' // log: an event that the agent handled
	kindDone      = 'D' // log: the effects of all earlier steps are being executed
	kindConfirmed = 'C' // log: the broker has confirmed all publications up to this number
)

func appendFrame(b []byte, kind byte, payload []byte) []byte {
	return wal.Append(b, []byte{kind}, payload)
}

// errTorn means that a record is incomplete or damaged.
var errTorn = errors.New("a record is incomplete or damaged")

// nextFrame reads the first record of b. At the end of b, kind is 0. The only error is errTorn.
func nextFrame(b []byte) (kind byte, payload, rest []byte, err error) {
	if len(b) == 0 {
		return 0, nil, nil, nil
	}

	record, rest, ok := wal.Next(b)
	if !ok {
		return 0, nil, b, errTorn
	}

	return record[0], record[1:], rest, nil
}

// These constants describe the headers of the two files. The last byte of a header is the version of the format. Steps
// can contain events of probes since version 2, events of services since version 3, weights and queries of probes since
// version 4, requests for files ahead of their use since version 5, and the messages of message.SyncProtocol since
// version 6.
const (
	headerLen     = 8
	version       = 6
	logMagic      = "rbwlog\x00"
	snapshotMagic = "rbwmem\x00"
)

func fileHeader(magic string) []byte { return append([]byte(magic), version) }

// checkHeader checks and removes the header of a file.
func checkHeader(data []byte, magic string) ([]byte, error) {
	switch {
	case len(data) < headerLen || string(data[:headerLen-1]) != magic:
		return nil, fmt.Errorf("unknown file type")
	case data[headerLen-1] > version:
		return nil, fmt.Errorf("%w: format %d, this version reads up to %d", ErrNewer, data[headerLen-1], version)
	}
	return data[headerLen:], nil
}

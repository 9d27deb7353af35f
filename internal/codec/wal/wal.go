// Package wal encodes the records of a write-ahead log.
//
// A frame is the length of the record and its CRC-32C, 4 bytes each in little-endian order, then the record. Empty
// records do not exist, so a series of zeros at the end of a file is not a record.
package wal

import (
	"encoding/binary"
	"hash/crc32"
)

const headerSize = 8

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Append appends the frame of a record, which may be given in parts.
func Append(b []byte, record ...[]byte) []byte {
	from := len(b) + headerSize
	b = append(b, make([]byte, headerSize)...)
	for _, part := range record {
		b = append(b, part...)
	}

	binary.LittleEndian.PutUint32(b[from-headerSize:], uint32(len(b)-from))
	binary.LittleEndian.PutUint32(b[from-headerSize+4:], crc32.Checksum(b[from:], castagnoli))
	return b
}

// Next returns the first record of b and the frames after it. If the first frame is incomplete or damaged, or b is
// empty, ok is false and rest is b.
func Next(b []byte) (record, rest []byte, ok bool) {
	if len(b) < headerSize {
		return nil, b, false
	}

	n := binary.LittleEndian.Uint32(b)
	if n == 0 || uint64(n) > uint64(len(b)-headerSize) {
		return nil, b, false
	}

	record = b[headerSize : headerSize+int(n)]
	rest = b[headerSize+int(n):]
	if crc32.Checksum(record, castagnoli) != binary.LittleEndian.Uint32(b[4:]) {
		return nil, b, false
	}

	return record, rest, true
}

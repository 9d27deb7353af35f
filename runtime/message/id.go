package message

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
)

// IDs generates the message IDs of one process. Since state machines do not use random numbers, an ID consists of the
// random epoch of the process and a counter. Use NewIDs to create it. A copy counts independently.
type IDs struct {
	prefix string // everything but the counter, in the form of a UUID of version 8
	last   uint64 // the number in the last ID made
	batch  string // the unused IDs of the current batch, concatenated to save allocations
}

const (
	idLen   = 36
	idBatch = 8
)

// NewIDs returns the generator for an epoch. last is the number of IDs that were already used, which is 0 for a new
// process.
func NewIDs(epoch string, last uint64) IDs {
	sum := sha256.Sum256([]byte(epoch))
	sum[6] = 0x80 | sum[6]&0x0f
	sum[8] = 0x80 | sum[8]&0x3f
	h := hex.EncodeToString(sum[:10])
	return IDs{prefix: fmt.Sprintf("%s-%s-%s-%s-", h[:8], h[8:12], h[12:16], h[16:20]), last: last}
}

// Next returns the next ID. There are 2⁴⁸ of them.
func (i *IDs) Next() string {
	if i.batch == "" {
		i.generateBatch()
	}

	id := i.batch[:idLen]
	i.batch = i.batch[idLen:]
	return id
}

// Given returns the number of IDs used so far, including those before NewIDs.
func (i *IDs) Given() uint64 { return i.last - uint64(len(i.batch)/idLen) }

// generateBatch generates the next idBatch IDs.
func (i *IDs) generateBatch() {
	var b [idBatch * idLen]byte
	for id := b[:]; len(id) > 0; id = id[idLen:] {
		i.last++
		copy(id, i.prefix)
		n := i.last
		for at := idLen - 1; at >= len(i.prefix); at-- {
			id[at] = "0123456789abcdef"[n&15]
			n >>= 4
		}
	}

	i.batch = string(b[:])
}

// isID reports whether s has the form of a UUID.
func isID(s string) bool {
	if len(s) != idLen {
		return false
	}

	for i := 0; i < len(s); i++ {
		c := s[i]
		hyphen := i == 8 || i == 13 || i == 18 || i == 23
		digit := (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f') || (c >= 'A' && c <= 'F')
		if hyphen != (c == '-') || (!hyphen && !digit) {
			return false
		}
	}

	return true
}

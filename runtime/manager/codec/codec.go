// Package codec implements the binary encoding in which the parts of the manager store their state.
package codec

import (
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
)

// Coder encodes or decodes values. One function per type does both, so that the two directions cannot differ. The order
// of the calls in such a function is the stored format.
//
// Encoding does not modify the value, because the running state machine shares parts of it. Numbers are varints, and
// texts have a length prefix. The first error is kept; after an error, everything decodes as zero.
type Coder struct {
	Data    []byte            // the output when encoding, or the rest of the input when decoding
	Reading bool              // true when decoding
	Format  int               // format version of the data
	words   map[string]string // frequent texts that were decoded, so that they share their memory
	Err     error
}

var errTruncated = errors.New("it ends in the middle")

// Fail records an error and discards the data, unless an error was already recorded.
func (c *Coder) Fail(err error) {
	if c.Err == nil {
		c.Err = err
		c.Data = nil
	}
}

// Uint encodes or decodes an unsigned number.
func (c *Coder) Uint(n *uint64) {
	if !c.Reading {
		c.Data = binary.AppendUvarint(c.Data, *n)
		return
	}

	v, size := binary.Uvarint(c.Data)
	if size <= 0 {
		*n = 0
		c.Fail(errTruncated)
		return
	}

	*n = v
	c.Data = c.Data[size:]
}

// Number encodes or decodes a signed number, in zigzag encoding.
func Number[T ~int | ~int32 | ~int64](c *Coder, n *T) {
	v := uint64(int64(*n)<<1) ^ uint64(int64(*n)>>63)
	c.Uint(&v)

	if !c.Reading {
		return
	}

	decoded := int64(v>>1) ^ -int64(v&1)
	*n = T(decoded)
	if int64(*n) != decoded {
		*n = 0
		c.Fail(fmt.Errorf("%d is too large a number", decoded))
	}
}

// Small encodes or decodes a value of an enumeration with the given number of members.
func Small[T ~uint8](c *Coder, v *T, members int) {
	n := uint64(*v)
	c.Uint(&n)
	if n >= uint64(members) {
		c.Fail(fmt.Errorf("%d is none of %d values", n, members))
		n = 0
	}

	if c.Reading {
		*v = T(n)
	}
}

// Flags encodes or decodes up to 64 flags as one number. The first flag is the lowest bit.
func (c *Coder) Flags(list ...*bool) {
	var bits uint64
	for i, f := range list {
		if *f {
			bits |= 1 << i
		}
	}

	c.Uint(&bits)

	if !c.Reading {
		return
	}

	for i, f := range list {
		*f = bits&(1<<i) != 0
	}
}

// Size encodes n as the length of a list, or decodes such a length, and returns it. Each item takes at least one byte,
// so a decoded length must not exceed the rest of the input.
func (c *Coder) Size(n int) int {
	v := uint64(n)
	c.Uint(&v)
	if c.Reading && v > uint64(len(c.Data)) {
		c.Fail(errTruncated)
		return 0
	}

	return int(v)
}

// Bytes encodes or decodes a byte slice. A decoded slice is a copy of the input.
func (c *Coder) Bytes(b *[]byte) {
	n := c.Size(len(*b))

	if !c.Reading {
		c.Data = append(c.Data, *b...)
		return
	}

	*b = nil
	if n > 0 {
		*b = slices.Clone(c.Data[:n])
		c.Data = c.Data[n:]
	}
}

// Text encodes or decodes a string.
func (c *Coder) Text(s *string) {
	n := c.Size(len(*s))

	if !c.Reading {
		c.Data = append(c.Data, *s...)
		return
	}

	*s = string(c.Data[:n])
	c.Data = c.Data[n:]
}

// Sentence encodes or decodes a translatable text for users. Formats before 15 store only the English text.
func (c *Coder) Sentence(t *i18n.Text) {
	write := i18n.Text.Pack
	read := i18n.Unpack
	if c.Format < 15 {
		write = i18n.Text.String
		read = i18n.Raw
	}

	stored := write(*t)
	c.Text(&stored)

	if c.Reading {
		*t = read(stored)
	}
}

// Word encodes or decodes a string that occurs often. Equal decoded strings share their memory.
func (c *Coder) Word(s *string) {
	if !c.Reading {
		c.Text(s)
		return
	}

	n := c.Size(0)
	known, ok := c.words[string(c.Data[:n])]
	if !ok {
		if c.words == nil {
			c.words = map[string]string{}
		}
		known = string(c.Data[:n])
		c.words[known] = known
	}

	*s = known
	c.Data = c.Data[n:]
}

// Time encodes or decodes a time with nanosecond precision, in UTC. The zero time stays zero.
func (c *Coder) Time(t *time.Time) {
	var seconds, nanos int64
	if !t.IsZero() {
		seconds = t.Unix()
		nanos = int64(t.Nanosecond()) + 1
	}

	Number(c, &seconds)
	Number(c, &nanos)

	if !c.Reading {
		return
	}

	*t = time.Time{}
	if nanos > 0 && nanos <= int64(time.Second) {
		*t = time.Unix(seconds, nanos-1).UTC()
	}
}

// List encodes or decodes a slice, calling each for every item. An empty slice decodes as nil.
func List[T any](c *Coder, l *[]T, each func(*T)) {
	n := c.Size(len(*l))
	if c.Reading {
		*l = nil
		if n > 0 {
			*l = make([]T, 0, min(n, 1<<16))
		}
	}

	for i := 0; i < n && c.Err == nil; i++ {
		if c.Reading {
			var zero T
			*l = append(*l, zero)
		}
		each(&(*l)[i])
	}
}

// Float encodes or decodes the bits of a floating-point number.
func (c *Coder) Float(f *float64) {
	bits := math.Float64bits(*f)
	c.Uint(&bits)
	if c.Reading {
		*f = math.Float64frombits(bits)
	}
}

// Texts encodes or decodes a list of strings.
func (c *Coder) Texts(l *[]string) { List(c, l, c.Text) }

// Table encodes or decodes a map in the order of its keys, calling each for every value. An empty map decodes as nil.
func Table[V any](c *Coder, m *map[string]V, each func(*V)) {
	keys := slices.Sorted(maps.Keys(*m))
	n := c.Size(len(keys))
	if c.Reading {
		*m = nil
		if n > 0 {
			*m = make(map[string]V, min(n, 1<<16))
		}
	}

	for i := 0; i < n && c.Err == nil; i++ {
		var key string
		var value V
		if !c.Reading {
			key = keys[i]
			value = (*m)[key]
		}

		c.Text(&key)
		each(&value)

		if c.Reading {
			(*m)[key] = value
		}
	}
}

// Set encodes or decodes the keys of a map.
func (c *Coder) Set(m *map[string]struct{}) { Table(c, m, func(*struct{}) {}) }

// Optional encodes or decodes a pointer that may be nil. It calls each for the value if there is one.
func Optional[T any](c *Coder, p **T, each func(*T)) {
	isSet := *p != nil
	c.Flags(&isSet)

	if c.Reading {
		*p = nil
		if isSet && c.Err == nil {
			*p = new(T)
		}
	}

	if *p != nil {
		each(*p)
	}
}

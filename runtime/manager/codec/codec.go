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

// Coder encodes or decodes values. One function per type does both, so that the two directions cannot differ.
// Encoding does not modify the value, because the running state machine shares parts of it. Numbers are varints,
// texts have a length prefix. The first error is kept; after it, everything decodes as zero.
type Coder struct {
	Data    []byte // the output, or the rest of the input
	Reading bool
	Format  int               // format version of the input
	words   map[string]string // frequent texts, to share their memory
	Err     error
}

var errCut = errors.New("it ends in the middle")

// Fail keeps the first error.
func (c *Coder) Fail(err error) {
	if c.Err == nil {
		c.Err = err
		c.Data = nil
	}
}

// Uint codes an unsigned number.
func (c *Coder) Uint(n *uint64) {
	if !c.Reading {
		c.Data = binary.AppendUvarint(c.Data, *n)
		return
	}

	v, size := binary.Uvarint(c.Data)
	if size <= 0 {
		*n = 0
		c.Fail(errCut)
		return
	}

	*n = v
	c.Data = c.Data[size:]
}

// Number codes a signed number.
func Number[T ~int | ~int32 | ~int64](c *Coder, n *T) {
	v := uint64(int64(*n)<<1) ^ uint64(int64(*n)>>63)
	c.Uint(&v)

	if !c.Reading {
		return
	}

	back := int64(v>>1) ^ -int64(v&1)
	*n = T(back)
	if int64(*n) != back {
		*n = 0
		c.Fail(fmt.Errorf("%d is too large a number", back))
	}
}

// Small codes a value of an enumeration with the given number of members.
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

// Flags codes up to 64 flags as one number.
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

// Size codes the length of a list. Each item takes at least one byte, which limits the length when decoding.
func (c *Coder) Size(n int) int {
	v := uint64(n)
	c.Uint(&v)
	if c.Reading && v > uint64(len(c.Data)) {
		c.Fail(errCut)
		return 0
	}

	return int(v)
}

// Bytes codes bytes; decoded ones are a copy.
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

// Text codes a string.
func (c *Coder) Text(s *string) {
	n := c.Size(len(*s))

	if !c.Reading {
		c.Data = append(c.Data, *s...)
		return
	}

	*s = string(c.Data[:n])
	c.Data = c.Data[n:]
}

// Sentence codes a text for users. Formats before 15 have it in English.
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

// Word codes a text that occurs often. Decoded copies share their memory.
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

// Time codes a time with nanoseconds, in UTC. The zero time stays zero.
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

	*t = (time.Time{})
	if nanos > 0 && nanos <= int64(time.Second) {
		*t = time.Unix(seconds, nanos-1).UTC()
	}
}

// List codes a slice. An empty one decodes as nil.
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

// Float codes the bits of a number.
func (c *Coder) Float(f *float64) {
	bits := math.Float64bits(*f)
	c.Uint(&bits)
	if c.Reading {
		*f = math.Float64frombits(bits)
	}
}

// Texts codes a list of strings.
func (c *Coder) Texts(l *[]string) { List(c, l, c.Text) }

// Table codes a map in the order of its keys. An empty map decodes as nil.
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

// Set codes the keys of a map.
func (c *Coder) Set(m *map[string]struct{}) { Table(c, m, func(*struct{}) {}) }

// Optional codes a pointer that may be nil.
func Optional[T any](c *Coder, p **T, each func(*T)) {
	there := *p != nil
	c.Flags(&there)

	if c.Reading {
		*p = nil
		if there && c.Err == nil {
			*p = new(T)
		}
	}

	if *p != nil {
		each(*p)
	}
}

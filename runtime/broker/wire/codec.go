package wire

import (
	"encoding/binary"
	"math"
)

// maxDepth limits the nesting of tables and arrays.
const maxDepth = 64

// codec encodes or decodes the fields of a method. Each method describes its fields only once for both directions. The
// methods octet, short, long, longlong, shortstr, longstr, bits and table are named after the types of AMQP.
type codec struct {
	buf    []byte // the rest of the input, or the output
	encode bool
	err    *Error
}

func (c *codec) fail(format string, args ...any) {
	if c.err == nil {
		c.err = Errorf(SyntaxError, format, args...)
	}
}

// take consumes and returns the next n bytes, or nil if there are fewer.
func (c *codec) take(n int) []byte {
	if c.err != nil || n < 0 || n > len(c.buf) {
		c.fail("%d bytes expected, %d left", n, len(c.buf))
		return nil
	}

	b := c.buf[:n]
	c.buf = c.buf[n:]
	return b
}

func (c *codec) octet(v *uint8) {
	if c.encode {
		c.buf = append(c.buf, *v)
	} else if b := c.take(1); b != nil {
		*v = b[0]
	}
}

func (c *codec) short(v *uint16) {
	if c.encode {
		c.buf = binary.BigEndian.AppendUint16(c.buf, *v)
	} else if b := c.take(2); b != nil {
		*v = binary.BigEndian.Uint16(b)
	}
}

func (c *codec) long(v *uint32) {
	if c.encode {
		c.buf = binary.BigEndian.AppendUint32(c.buf, *v)
	} else if b := c.take(4); b != nil {
		*v = binary.BigEndian.Uint32(b)
	}
}

func (c *codec) longlong(v *uint64) {
	if c.encode {
		c.buf = binary.BigEndian.AppendUint64(c.buf, *v)
	} else if b := c.take(8); b != nil {
		*v = binary.BigEndian.Uint64(b)
	}
}

// shortstr encodes or decodes a short string. It keeps the existing string if that is equal, so that repeated methods
// need no allocation.
func (c *codec) shortstr(v *string) {
	if c.encode {
		if len(*v) > math.MaxUint8 {
			c.fail("a short string of %d bytes", len(*v))
			return
		}
		c.buf = append(append(c.buf, uint8(len(*v))), *v...)
		return
	}

	var n uint8
	c.octet(&n)
	if b := c.take(int(n)); c.err == nil && string(b) != *v {
		*v = string(b)
	}
}

func (c *codec) longstr(v *[]byte) {
	n := uint32(len(*v))
	c.long(&n)

	if c.encode {
		c.buf = append(c.buf, *v...)
		return
	}

	if uint64(n) > uint64(len(c.buf)) {
		c.fail("a string of %d bytes, %d left", n, len(c.buf))
		return
	}

	*v = append([]byte(nil), c.take(int(n))...)
}

// bits encodes or decodes up to eight flags in one byte, the first in the lowest bit.
func (c *codec) bits(flags ...*bool) {
	var b uint8
	if c.encode {
		for i, f := range flags {
			if *f {
				b |= 1 << i
			}
		}
	}

	c.octet(&b)

	if !c.encode {
		for i, f := range flags {
			*f = b&(1<<i) != 0
		}
	}
}

// reserved16 handles a reserved field of 16 bits. Reserved fields are written as zero and ignored when reading.
func (c *codec) reserved16() {
	var v uint16
	c.short(&v)
}

func (c *codec) reservedStr() {
	if c.encode {
		c.buf = append(c.buf, 0)
		return
	}

	var n uint8
	c.octet(&n)
	c.take(int(n))
}

func (c *codec) table(v *Table) {
	if c.encode {
		c.buf = v.Append(c.buf)
		return
	}
	*v = c.readTable(0)
}

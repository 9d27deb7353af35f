// Package class holds the state of a class, in which students report their progress to a trainer.
package class

import (
	"bytes"
	"net/netip"
	"slices"
	"strings"
	"unicode"

	"github.com/roboconf/workbench/internal/i18n"
)

// Code is the join code of a class, which contains everything that a student needs to connect.
//
// It is written in digits of 5 bits, of which the last two are check digits. The length identifies the format:
//
//	12 digits: 2 bits for the first byte of the address, 24 for the others, 3 for the port, 21 for the secret
//	16 digits: a bit that is 0, 32 bits for the address, 16 for the port, 21 for the secret
type Code struct {
	Address netip.AddrPort // IPv4
	Secret  uint32         // below 1<<SecretBits
}

// A code is only short if its port is one of the ShortPorts ports that start at FirstPort. SecretBits is the size of
// the secret.
const (
	FirstPort  = 17460
	ShortPorts = 1 << portBits
	SecretBits = 21
)

const (
	portBits, digitBits     = 3, 5
	shortLength, longLength = 12, 16
	alphabet                = "0123456789ABCDEFGHJKMNPQRSTVWXYZ" // Crockford's base 32
)

// usualNetworks are the first bytes of the addresses that have a short code.
var usualNetworks = []byte{10, 127, 172, 192}

// lookAlikes replaces the letters that are not in the alphabet by the digits that they resemble.
var lookAlikes = strings.NewReplacer("O", "0", "I", "1", "L", "1", "U", "V")

// bitQueue is a first-in, first-out queue of bits, stored one per element.
type bitQueue []byte

// put appends the n lowest bits of value, most significant bit first.
func (b *bitQueue) put(value uint32, n int) {
	for n--; n >= 0; n-- {
		*b = append(*b, byte(value>>n&1))
	}
}

// take removes the first n bits and returns them as a number.
func (b *bitQueue) take(n int) (value uint32) {
	for _, bit := range (*b)[:n] {
		value = value<<1 | uint32(bit)
	}
	*b = (*b)[n:]
	return value
}

// checkDigits returns a plain sum and a weighted sum of the values in GF(32). Together they detect any one or two wrong
// digits.
func checkDigits(values []byte) []byte {
	const modulus = 0b100101
	sum := byte(0)
	weighted := byte(1)
	for _, v := range values {
		sum ^= v
		weighted = (weighted ^ v) << 1
		if weighted >= 1<<digitBits {
			weighted ^= modulus
		}
	}

	return []byte{sum, weighted}
}

// String returns the code in groups of four digits, or "" for the zero value.
func (c Code) String() string {
	if !c.Address.Addr().Is4() {
		return ""
	}

	var b bitQueue
	ip := c.Address.Addr().As4()
	port := uint32(c.Address.Port())
	width := 16
	if network := bytes.IndexByte(usualNetworks, ip[0]); network >= 0 && port-FirstPort < ShortPorts {
		b.put(uint32(network), 2)
		port -= FirstPort
		width = portBits
	} else {
		b.put(uint32(ip[0]), 1+8)
	}

	for _, part := range ip[1:] {
		b.put(uint32(part), 8)
	}

	b.put(port, width)
	b.put(c.Secret, SecretBits)

	var values, text []byte
	for len(b) > 0 {
		values = append(values, byte(b.take(digitBits)))
	}

	for i, v := range append(values, checkDigits(values)...) {
		if i > 0 && i%4 == 0 {
			text = append(text, '-')
		}
		text = append(text, alphabet[v])
	}

	return string(text)
}

var errMistyped = i18n.Errorf("the code has a typing mistake; compare it with that of the trainer")

// ParseCode parses a join code. It ignores case, white space and dashes, and reads O as 0, I and L as 1, and U as V.
func ParseCode(text string) (Code, error) {
	var values []byte
	for _, r := range lookAlikes.Replace(strings.ToUpper(text)) {
		if v := strings.IndexRune(alphabet, r); v >= 0 {
			values = append(values, byte(v))
		} else if !unicode.In(r, unicode.White_Space, unicode.Dash) {
			return Code{}, errMistyped
		}
	}

	n := len(values)
	if n != shortLength && n != longLength {
		return Code{},
			i18n.Errorf("a code has 12 or 16 letters and digits, not %d; compare it with that of the trainer",
				n)
	}

	if !slices.Equal(values[n-2:], checkDigits(values[:n-2])) {
		return Code{}, errMistyped
	}

	var b bitQueue
	for _, v := range values {
		b.put(uint32(v), digitBits)
	}

	var ip [4]byte
	first := uint32(0)
	width := 16
	switch {
	case n == shortLength:
		ip[0] = usualNetworks[b.take(2)]
		first = FirstPort
		width = portBits
	case b.take(1) == 0:
		ip[0] = byte(b.take(8))
	default:
		return Code{}, errMistyped
	}

	ip[1] = byte(b.take(8))
	ip[2] = byte(b.take(8))
	ip[3] = byte(b.take(8))

	c := Code{netip.AddrPortFrom(netip.AddrFrom4(ip), uint16(first+b.take(width))), b.take(SecretBits)}
	if !isHostAddress(c.Address.Addr()) || c.Address.Port() == 0 {
		return Code{}, errMistyped
	}

	return c, nil
}

func isHostAddress(a netip.Addr) bool {
	return a.IsGlobalUnicast() || a.IsLoopback() || a.IsLinkLocalUnicast()
}

// MarshalText encodes the code as String formats it.
func (c Code) MarshalText() ([]byte, error) { return []byte(c.String()), nil }

// UnmarshalText decodes a code with ParseCode.
func (c *Code) UnmarshalText(text []byte) (err error) {
	*c, err = ParseCode(string(text))
	return err
}

package files

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"path/filepath"
	"strings"
)

// Dir returns the directory of an instance (PL-20): instances/INSTALLER/PATH below the folder of the agent. The names
// are encoded so that each instance has its own directory.
func Dir(data, installer, instance string) string {
	return filepath.Join(data, "instances", Encode(strings.ToLower(installer)), EncodePath(instance))
}

// DataDir returns the data folder of an instance, which lasts as long as the machine.
func DataDir(data, instance string) string { return filepath.Join(data, "data", EncodePath(instance)) }

// ConfigDir returns the folder of the rendered templates of an instance.
func ConfigDir(data, instance string) string {
	return filepath.Join(data, "config", EncodePath(instance))
}

// EncodePath encodes the path of an instance as one file name, by joining its encoded names with "+". The result has at
// most 200 bytes.
func EncodePath(instance string) string {
	names := strings.Split(strings.TrimPrefix(instance, "/"), "/")
	for i, n := range names {
		names[i] = Encode(n)
	}
	return shorten(strings.Join(names, "+"))
}

// Encode encodes any text as a file name: every byte except A-Z, a-z, 0-9, _ and - becomes a percent sign with two
// hexadecimal digits. A result of more than 200 bytes is shortened to 150 bytes, "~" and half of its SHA-256 digest.
func Encode(name string) string {
	var b strings.Builder
	for i := range len(name) {
		switch c := name[i]; {
		case isLetter(c), c >= '0' && c <= '9', c == '_', c == '-':
			b.WriteByte(c)
		default:
			fmt.Fprintf(&b, "%%%02X", c)
		}
	}

	return shorten(b.String())
}

// shorten returns s if it has at most 200 bytes, and otherwise its first 150 bytes followed by a digest.
func shorten(s string) string {
	if len(s) <= 200 {
		return s
	}
	sum := sha256.Sum256([]byte(s))
	return s[:150] + "~" + hex.EncodeToString(sum[:16])
}

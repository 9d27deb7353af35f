// Package elftest writes files that look like Linux programs.
package elftest

import (
	"bytes"
	"debug/elf"
	"encoding/binary"
	"errors"
	"os"
	"path/filepath"
	"testing"
)

// Write writes a file with the ELF header of a program for amd64 or arm64, and returns its content. Without segments,
// the program counts as static.
func Write(t testing.TB, file, processor string, segments ...elf.ProgType) []byte {
	t.Helper()

	machine := map[string]elf.Machine{"amd64": elf.EM_X86_64, "arm64": elf.EM_AARCH64}[processor]
	header := elf.Header64{
		Version:   1,
		Machine:   uint16(machine),
		Phoff:     64,
		Ehsize:    64,
		Phentsize: 56,
		Phnum:     uint16(len(segments)),
	}

	copy(header.Ident[:], elf.ELFMAG+"\x02\x01\x01") // 64 bits, little-endian, version 1

	var text bytes.Buffer
	err := binary.Write(&text, binary.LittleEndian, header)
	for _, kind := range segments {
		err = errors.Join(err, binary.Write(&text, binary.LittleEndian, elf.Prog64{Type: uint32(kind)}))
	}

	err = errors.Join(err, os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, text.Bytes(), 0o700))
	if err != nil {
		t.Fatal(err)
	}

	return text.Bytes()
}

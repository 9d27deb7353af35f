package process

import (
	"errors"
	"os"
	"strings"
	"syscall"
	"unsafe"
)

// masterFlags lets reads block. They end with the session, whose terminal is revoked then (_exit(2)).
const masterFlags = 0

// unlockTerminal returns the name of the other end of a pseudoterminal, which can be opened then (sys/ttycom.h).
func unlockTerminal(master *os.File) (string, error) {
	var buffer [128]byte
	err := errors.Join(ioctl(master, syscall.TIOCPTYGRANT, nil), ioctl(master, syscall.TIOCPTYUNLK, nil),
		ioctl(master, syscall.TIOCPTYGNAME, unsafe.Pointer(&buffer)))
	name, _, _ := strings.Cut(string(buffer[:]), "\x00")
	return name, err
}

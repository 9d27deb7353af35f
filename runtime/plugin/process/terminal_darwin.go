package process

import (
	"errors"
	"os"
	"strings"
	"syscall"
	"unsafe"
)

// masterFlags leaves reads blocking. They return when the session ends, because its terminal is then revoked
// (_exit(2)).
const masterFlags = 0

// unlockTerminal allows the other end of a pseudoterminal to be opened, and returns its name (sys/ttycom.h).
func unlockTerminal(master *os.File) (string, error) {
	var buffer [128]byte
	err := errors.Join(ioctl(master, syscall.TIOCPTYGRANT, nil), ioctl(master, syscall.TIOCPTYUNLK, nil),
		ioctl(master, syscall.TIOCPTYGNAME, unsafe.Pointer(&buffer)))
	name, _, _ := strings.Cut(string(buffer[:]), "\x00")
	return name, err
}

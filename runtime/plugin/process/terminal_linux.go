package process

import (
	"errors"
	"fmt"
	"os"
	"syscall"
	"unsafe"
)

const masterFlags = syscall.O_NONBLOCK

// unlockTerminal returns the name of the other end of a pseudoterminal, which can be opened then (pts(4)).
func unlockTerminal(master *os.File) (string, error) {
	var locked, number uint32
	err := errors.Join(ioctl(master, syscall.TIOCSPTLCK, unsafe.Pointer(&locked)),
		ioctl(master, syscall.TIOCGPTN, unsafe.Pointer(&number)))
	return fmt.Sprintf("/dev/pts/%d", number), err
}

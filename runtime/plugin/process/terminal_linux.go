package process

import (
	"errors"
	"fmt"
	"os"
	"syscall"
	"unsafe"
)

const masterFlags = syscall.O_NONBLOCK

// unlockTerminal allows the other end of a pseudoterminal to be opened, and returns its name (pts(4)).
func unlockTerminal(master *os.File) (string, error) {
	var locked, number uint32
	err := errors.Join(ioctl(master, syscall.TIOCSPTLCK, unsafe.Pointer(&locked)),
		ioctl(master, syscall.TIOCGPTN, unsafe.Pointer(&number)))
	return fmt.Sprintf("/dev/pts/%d", number), err
}

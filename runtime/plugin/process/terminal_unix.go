//go:build linux || darwin

package process

import (
	"errors"
	"os"
	"syscall"
	"unsafe"
)

// OpenTerminal opens a pseudoterminal.
func OpenTerminal() (master, terminal *os.File, err error) {
	const flags = syscall.O_RDWR | syscall.O_NOCTTY | syscall.O_CLOEXEC
	fd, err := syscall.Open("/dev/ptmx", flags|masterFlags, 0)
	if err != nil {
		return nil, nil, err
	}

	master = os.NewFile(uintptr(fd), "/dev/ptmx")
	name, err := unlockTerminal(master)
	if err == nil {
		fd, err = syscall.Open(name, flags, 0)
	}

	if err != nil {
		return nil, nil, errors.Join(err, master.Close())
	}

	return master, os.NewFile(uintptr(fd), name), nil
}

// ResizeTerminal sets the size of a pseudoterminal in cells (ioctl_tty(2)).
func ResizeTerminal(master *os.File, width, height uint16) error {
	return ioctl(master, syscall.TIOCSWINSZ, unsafe.Pointer(&[4]uint16{height, width}))
}

func ioctl(f *os.File, request uintptr, argument unsafe.Pointer) error {
	raw, err := f.SyscallConn()
	if err != nil {
		return err
	}

	var errno syscall.Errno
	err = raw.Control(func(fd uintptr) {
		_, _, errno = syscall.Syscall(syscall.SYS_IOCTL, fd, request, uintptr(argument))
	})
	if errno != 0 {
		return errno
	}

	return err
}

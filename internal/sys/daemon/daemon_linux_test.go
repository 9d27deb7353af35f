package daemon

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

func TestInheritedFilesAreClosedOnExec(t *testing.T) {
	fd, err := syscall.Open(os.DevNull, syscall.O_RDONLY, 0) // without O_CLOEXEC, like an inherited one
	if err != nil {
		t.Fatal(err)
	}
	defer syscall.Close(fd)

	HideInheritedFiles()
	if flags, _, errno := syscall.Syscall(syscall.SYS_FCNTL,
		uintptr(fd), syscall.F_GETFD, 0); flags != syscall.FD_CLOEXEC {
		t.Errorf("its flags are %d, %v", flags, errno)
	}
}

func TestRelativePathsKeepTheirMeaning(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	defer func() { startDir = "" }()

	if err := LeaveWorkingDir(); err != nil {
		t.Fatal(err)
	}

	if now, _ := os.Getwd(); now != "/" || Path("key") != filepath.Join(dir, "key") ||
		Path("/key") != "/key" || Dir() != dir {
		t.Errorf("it is in %s, key is %s, commands run in %s", now, Path("key"), Dir())
	}

	if err := os.Remove(dir); err != nil || Dir() != "" {
		t.Errorf("commands run in the deleted %s, %v", Dir(), err)
	}
}

//go:build unix

package process

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"syscall"

	"github.com/roboconf/workbench/internal/i18n"
)

// isolate configures cmd to run as the user runAs in its own session, and so in a new process group (PL-71) without a
// terminal. The program then cannot wait for user input.
func isolate(cmd *exec.Cmd, runAs string) error {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	cred, err := lookupCredential(runAs)
	cmd.SysProcAttr.Credential = cred
	return err
}

// lookupCredential returns the credential of a user, or nil for the user of this process.
func lookupCredential(runAs string) (*syscall.Credential, error) {
	if runAs == "" {
		return nil, nil
	}

	u, err := user.Lookup(runAs)
	if err != nil {
		return nil, i18n.Errorf("find the user %s: %w", runAs, err)
	}
	if u.Uid == strconv.Itoa(os.Getuid()) {
		return nil, nil
	}

	if os.Getuid() != 0 {
		return nil,
			i18n.Errorf("run as %s: only root can change the user; start the agent as root or as %s", runAs, runAs)
	}

	uid, errUID := strconv.ParseUint(u.Uid, 10, 32)
	gid, errGID := strconv.ParseUint(u.Gid, 10, 32)
	groups, errGroups := u.GroupIds()
	if err := errors.Join(errUID, errGID, errGroups); err != nil {
		return nil, i18n.Errorf("read the ids of %s: %w", runAs, err)
	}

	cred := &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}
	for _, g := range groups {
		if id, err := strconv.ParseUint(g, 10, 32); err == nil {
			cred.Groups = append(cred.Groups, uint32(id))
		}
	}

	return cred, nil
}

// Own changes the owner of a file, or of a folder with its content, to the user that programs run as (PL-73). It does
// not follow links. It does nothing for "" and for the user of this process.
func Own(path, runAs string) error {
	cred, err := lookupCredential(runAs)
	if cred == nil || err != nil {
		return err
	}

	if err := chownAll(path, int(cred.Uid), int(cred.Gid)); err != nil {
		return i18n.Errorf("change the owner of %s to %s: %w", path, runAs, err)
	}

	return nil
}

// chownAll changes the owner of a file, or of a folder with its content. It never leaves the folder, although processes
// of its owner may delete files or replace them by links in the meantime.
func chownAll(path string, uid, gid int) error {
	if info, err := os.Lstat(path); err != nil || !info.IsDir() {
		return os.Lchown(path, uid, gid)
	}

	root, err := os.OpenRoot(path)
	if err != nil {
		return err
	}
	defer root.Close()

	return chownBelow(root, ".", uid, gid)
}

// chownBelow changes the owner of name and of everything below it. It does not use fs.WalkDir, which refuses names that
// are not UTF-8.
func chownBelow(root *os.Root, name string, uid, gid int) error {
	dir, err := root.OpenFile(name, os.O_RDONLY|syscall.O_DIRECTORY, 0)
	if err != nil {
		return err
	}

	entries, err := dir.ReadDir(-1)
	err = errors.Join(err, dir.Chown(uid, gid), dir.Close())
	for _, e := range entries {
		if err != nil {
			break
		}

		if e.IsDir() {
			err = chownBelow(root, filepath.Join(name, e.Name()), uid, gid)
		} else {
			err = root.Lchown(filepath.Join(name, e.Name()), uid, gid)
		}

		if errors.Is(err, fs.ErrNotExist) {
			err = nil
		}
	}

	return err
}

// Owner returns the ids that the files of a user must have. For "" and for the user of this process it returns -1, with
// which chown changes nothing.
func Owner(runAs string) (uid, gid int, err error) {
	cred, err := lookupCredential(runAs)
	if cred == nil {
		return -1, -1, err
	}
	return int(cred.Uid), int(cred.Gid), nil
}

// terminateGroup asks all processes of a group to exit. It also continues stopped processes, because they would not
// handle the signal.
func terminateGroup(group int) {
	signalGroup(group, syscall.SIGTERM)
	signalGroup(group, syscall.SIGCONT)
}

// killGroup kills all processes of a group.
func killGroup(group int) { signalGroup(group, syscall.SIGKILL) }

// signalGroup sends a signal to a group, and to the processes of its session that are in other groups.
func signalGroup(group int, s syscall.Signal) {
	_ = syscall.Kill(-group, s) // an error means that the group no longer exists
	for _, pid := range strayPIDs(group) {
		_ = syscall.Kill(pid, s)
	}
}

// fatalSignal returns the signal that has killed a process. killed is false if the process exited by itself.
func fatalSignal(state *os.ProcessState) (name string, number int, killed bool) {
	status, ok := state.Sys().(syscall.WaitStatus)
	if !ok || !status.Signaled() {
		return "", 0, false
	}
	return signalName(status.Signal()), int(status.Signal()), true
}

func signalName(s syscall.Signal) string {
	return cmp.Or(signalNames[s], "signal "+strconv.Itoa(int(s)))
}

var signalNames = map[syscall.Signal]string{
	syscall.SIGABRT:  "SIGABRT",
	syscall.SIGALRM:  "SIGALRM",
	syscall.SIGBUS:   "SIGBUS",
	syscall.SIGFPE:   "SIGFPE",
	syscall.SIGHUP:   "SIGHUP",
	syscall.SIGILL:   "SIGILL",
	syscall.SIGINT:   "SIGINT",
	syscall.SIGKILL:  "SIGKILL",
	syscall.SIGPIPE:  "SIGPIPE",
	syscall.SIGQUIT:  "SIGQUIT",
	syscall.SIGSEGV:  "SIGSEGV",
	syscall.SIGSYS:   "SIGSYS",
	syscall.SIGTERM:  "SIGTERM",
	syscall.SIGTRAP:  "SIGTRAP",
	syscall.SIGUSR1:  "SIGUSR1",
	syscall.SIGUSR2:  "SIGUSR2",
	syscall.SIGXCPU:  "SIGXCPU",
	syscall.SIGXFSZ:  "SIGXFSZ",
	syscall.SIGWINCH: "SIGWINCH",
	syscall.SIGTTIN:  "SIGTTIN",
	syscall.SIGTTOU:  "SIGTTOU",
	syscall.SIGCONT:  "SIGCONT",
}

func isTextFileBusy(err error) bool    { return errors.Is(err, syscall.ETXTBSY) }
func isExecFormatError(err error) bool { return errors.Is(err, syscall.ENOEXEC) }
func isArgListTooLong(err error) bool  { return errors.Is(err, syscall.E2BIG) }

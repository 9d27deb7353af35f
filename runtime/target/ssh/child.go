package ssh

import (
	"bytes"
	"io"
	"os"
	"os/exec"
	"time"

	"github.com/roboconf/workbench/internal/sys/noprompt"
)

// watchdog runs a program, and ends its process group when the pipe 3 closes. The kernel closes that also when this
// process is killed. $0 is a folder that is removed first, if it is not empty.
const watchdog = `{ read -r _ <&3; [ -z "$0" ] || rm -rf "$0"; kill 0; } >/dev/null 2>&1 &
exec "$@" 3<&-`

// child is ssh or a proxy command. It never asks the user, and does not outlive this process.
type child struct {
	input      io.WriteCloser
	alive      *os.File
	done       chan struct{} // closed when it has ended
	complaints bytes.Buffer  // may be read after done
}

// startChild starts a program with an SSH agent. folder is removed with it; "" for none.
func startChild(folder, agent string, out io.Writer, program ...string) (*child, error) {
	watched, alive, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer watched.Close()

	c := &child{alive: alive, done: make(chan struct{})}
	cmd := exec.Command("/bin/sh", append([]string{"-c", watchdog, folder}, program...)...)
	cmd.Env = append(os.Environ(), "SSH_AUTH_SOCK="+agent)
	noprompt.Set(cmd) // also for the process group that the watchdog ends
	cmd.Stdout = out
	cmd.Stderr = &c.complaints
	cmd.ExtraFiles = []*os.File{watched}
	cmd.WaitDelay = time.Second

	c.input, err = cmd.StdinPipe()
	if err == nil {
		err = cmd.Start()
	}

	if err != nil {
		_ = alive.Close()
		return nil, err
	}

	go func() {
		_ = cmd.Wait() // its complaints say more than its exit code
		_ = alive.Close()
		close(c.done)
	}()

	return c, nil
}

// stop ends the program, and returns what it has complained of.
func (c *child) stop() string {
	_ = c.alive.Close() // it may be closed already
	select {
	case <-c.done:
		return c.complaints.String()
	case <-time.After(dialTimeout): // a proxy command may ignore the signal
		return ""
	}
}

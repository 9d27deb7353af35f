package ssh

import (
	"bytes"
	"io"
	"os"
	"os/exec"
	"time"

	"github.com/roboconf/workbench/internal/sys/noprompt"
)

// watchdogScript runs a program, and kills its process group when the pipe on descriptor 3 closes. The kernel closes
// that pipe even if this process is killed. If $0 is not empty, it names a folder that is removed first.
const watchdogScript = `{ read -r _ <&3; [ -z "$0" ] || rm -rf "$0"; kill 0; } >/dev/null 2>&1 &
exec "$@" 3<&-`

// childProcess is ssh or a proxy command. It never prompts the user, and does not outlive this process.
type childProcess struct {
	input  io.WriteCloser
	alive  *os.File
	done   chan struct{} // closed when the process has exited
	stderr bytes.Buffer  // may be read after done is closed
}

// startChild starts a program that uses the SSH agent at the socket agent. folder is removed when the program is
// stopped, unless it is "".
func startChild(folder, agent string, out io.Writer, program ...string) (*childProcess, error) {
	watched, alive, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer watched.Close()

	c := &childProcess{alive: alive, done: make(chan struct{})}
	cmd := exec.Command("/bin/sh", append([]string{"-c", watchdogScript, folder}, program...)...)
	cmd.Env = append(os.Environ(), "SSH_AUTH_SOCK="+agent)
	noprompt.Set(cmd) // also creates the process group that the watchdog kills
	cmd.Stdout = out
	cmd.Stderr = &c.stderr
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
		_ = cmd.Wait() // its error output says more than its exit code
		_ = alive.Close()
		close(c.done)
	}()

	return c, nil
}

// stop terminates the program, and returns its error output.
func (c *childProcess) stop() string {
	_ = c.alive.Close() // it may be closed already
	select {
	case <-c.done:
		return c.stderr.String()
	case <-time.After(dialTimeout): // a proxy command may ignore the signal
		return ""
	}
}

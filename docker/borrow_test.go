package docker

import (
	"errors"
	"os/exec"
	"syscall"
	"testing"
)

// The first process of a machine whose engine provides no init process.
func TestAParent(t *testing.T) {
	ended := func(c *exec.Cmd) int {
		_ = c.Wait() // the test checks the exit code
		return c.ProcessState.ExitCode()
	}

	born := func(script string) (*exec.Cmd, func(line string)) {
		c := exec.CommandContext(t.Context(), "sh", "-c", initScript, "sh", "sh", "-c", script)
		out, err := c.StdoutPipe()
		if err == nil {
			err = c.Start()
		}

		if err != nil {
			t.Fatal(err)
		}

		return c, func(line string) {
			said := make([]byte, len(line))
			if _, err := out.Read(said); err != nil || string(said) != line {
				t.Fatalf("%q, %v", said, err)
			}
		}
	}

	c, _ := born("exit 3")
	if code := ended(c); code != 3 {
		t.Errorf("an agent that ends with 3: %d", code)
	}

	c, says := born(`trap 'echo bye; exit 4' TERM; echo here; while :; do sleep 0.01; done`)
	says("here\n")
	if err := c.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}

	says("bye\n")
	if code := ended(c); code != 4 {
		t.Errorf("an agent that was told to end, and ends with 4: %d", code)
	}
}

func TestPackagesNeedAnImageWithPrograms(t *testing.T) {
	e := pretendEngine(t, map[string]string{"/images/frame:1/json": `{"Config":{"Labels":{"rbc.role":"borrower"}}}`})
	if err := e.checkInstallable(t.Context(), Image{Tag: "frame:1"}, false, nil); !errors.Is(err, errUsesHostPrograms) {
		t.Errorf("packages would be installed: %v", err)
	}
}

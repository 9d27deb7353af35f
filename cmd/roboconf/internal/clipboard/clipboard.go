// Package clipboard copies text with the clipboard programs of this host.
package clipboard

import (
	"context"
	"os"
	"os/exec"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
)

// clipboards are the programs that copy their input to a clipboard. Each is tried if its environment variable is set.
//
// A terminal can also set the clipboard (OSC 52), but many ignore the request. tmux does by default, because its
// set-clipboard is "external"; its load-buffer -w works (tmux(1)).
var clipboards = []struct {
	variable string
	command  []string
}{
	{"TMUX", []string{"tmux", "load-buffer", "-w", "-"}},
	{"WAYLAND_DISPLAY", []string{"wl-copy"}},
	{"DISPLAY", []string{"xclip", "-selection", "clipboard"}},
	{"DISPLAY", []string{"xsel", "--clipboard", "--input"}},
	{"WSL_DISTRO_NAME", []string{"clip.exe"}},
	{"HOME", []string{"pbcopy"}}, // only on macOS
}

var errNoClipboard = i18n.Errorf("no program here reaches a clipboard")

// Copy copies a text to each clipboard that is available on this host.
func Copy(text string) error {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
	defer cancel()

	err := errNoClipboard
	for _, c := range clipboards {
		if os.Getenv(c.variable) == "" {
			continue
		}

		program, missing := exec.LookPath(c.command[0])
		if missing != nil {
			continue
		}

		cmd := exec.CommandContext(ctx, program, c.command[1:]...)
		cmd.Stdin = strings.NewReader(text)
		if cmd.Run() == nil {
			err = nil
		}
	}

	return err
}

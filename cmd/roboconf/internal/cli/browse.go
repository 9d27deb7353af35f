package cli

import (
	"os"
	"os/exec"
	"runtime"

	"github.com/roboconf/workbench/internal/i18n"
)

// Browse opens an address in the browser.
func Browse(url string) error {
	program := map[string]string{"darwin": "open", "windows": "explorer"}[runtime.GOOS]
	if program == "" {
		program = "xdg-open"
		if os.Getenv("DISPLAY")+os.Getenv("WAYLAND_DISPLAY")+os.Getenv("BROWSER")+os.Getenv("WSL_INTEROP") == "" {
			return i18n.Errorf("open %s: there is no display; copy the address instead", url)
		}
	}

	cmd := exec.Command(program, url) // no context, because the browser may outlive the terminal
	if err := cmd.Start(); err != nil {
		return i18n.Errorf("open %s: %w; copy the address instead", url, err)
	}

	return cmd.Process.Release()
}

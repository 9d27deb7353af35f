package checker

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"
)

// puppetTimeout is the timeout for checking one manifest. Puppet needs two seconds to start.
const puppetTimeout = 15 * time.Second

// puppetParser returns a function that checks a manifest with the installed Puppet, or nil if Puppet is not installed.
// After a timeout, the manifest counts as valid.
func puppetParser(ctx context.Context) func(manifest string) (message string, ok bool) {
	program, err := exec.LookPath("puppet")
	if err != nil {
		return nil
	}

	return func(manifest string) (string, bool) {
		dir, err := os.MkdirTemp("", "roboconf-puppet-")
		if err != nil {
			return "", true
		}
		defer os.RemoveAll(dir)

		file := filepath.Join(dir, "manifest.pp")
		if err := os.WriteFile(file, []byte(manifest), 0o600); err != nil {
			return "", true
		}

		ctx, enough := context.WithTimeout(ctx, puppetTimeout)
		defer enough()

		cmd := exec.CommandContext(ctx, program, "parser", "validate", "--color=false", file)
		cmd.WaitDelay = time.Second // its child processes may keep the pipe open

		output, err := cmd.CombinedOutput()
		if exit := (*exec.ExitError)(nil); ctx.Err() != nil || !errors.As(err, &exit) {
			return "", true
		}

		return puppetError(string(output), file), false
	}
}

// puppetError returns the first error of Puppet's output, without its prefix and without the name of the temporary
// file.
func puppetError(output, file string) string {
	for line := range strings.Lines(output) {
		if _, message, found := strings.Cut(line, "Error: "); found {
			output = message
			break
		}
	}

	output = strings.TrimPrefix(output, "Could not parse for environment production: ")
	output = strings.ReplaceAll(output, "file: "+file+", ", "")
	return strings.TrimSpace(strings.ReplaceAll(output, file, "manifest"))
}

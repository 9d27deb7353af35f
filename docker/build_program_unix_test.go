//go:build unix

package docker

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// strictProgram accepts only the arguments in $WANT, and the engine of the test.
const strictProgram = `#!/bin/sh
[ "$(printf '%s|' "$@")$DOCKER_HOST" = "$WANT" ] || { echo "unknown arguments: $*"; exit 2; }
`

func TestAnotherProgramBuilds(t *testing.T) {
	for program, want := range map[string]string{
		"railpack": "build|--progress=plain|--name=t|--platform=linux/arm64|--env=A=b c|/src|unix:///engine",
		"pack":     "build|--no-color|--path=/src|--platform=linux/arm64|--env=A=b c|t|unix:///engine",
	} {
		dir := t.TempDir()
		t.Setenv("PATH", dir)

		b := &Builder{Engine: &Engine{host: "unix:///engine"}}
		q := Build{Context: "/src", Program: program, Platform: "linux/arm64", Args: map[string]string{"A": "b c"}}
		build := func() error { return b.buildByProgram(t.Context(), q, "t", newBuildLog(nil, nil)) }
		if err := build(); err == nil || !strings.Contains(err.Error(), program+" is not in PATH; install it") {
			t.Errorf("without %s: %v", program, err)
		}

		if err := os.WriteFile(filepath.Join(dir, program), []byte(strictProgram), 0o755); err != nil {
			t.Fatal(err)
		}

		t.Setenv("WANT", want)
		if build() != nil {
			t.Errorf("%s: %v", program, build())
		}

		t.Setenv("WANT", "")
		failed, ok := errors.AsType[*BuildError](build())
		if !ok || failed.Reason.String() != program+" failed" ||
			!slices.ContainsFunc(failed.Output,
				func(line string) bool { return strings.HasPrefix(line, "unknown arguments") }) {
			t.Errorf("a failure of %s: %v", program, failed)
		}
	}
}

package linuxbin

import (
	"debug/elf"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/testing/elftest"
)

// install returns a finder for files, each with its kind: a processor, "dynamic" for amd64, or "mac".
func install(t *testing.T, files map[string]string) (f Finder, dir string) {
	dir, _ = filepath.EvalSymlinks(t.TempDir())
	for name, kind := range files {
		file := filepath.Join(dir, name)
		elftest.Write(t, file, kind)
		switch kind {
		case "dynamic":
			elftest.Write(t, file, "amd64", elf.PT_INTERP)
		case "mac":
			if err := os.WriteFile(file, []byte("\xcf\xfa\xed\xfe"), 0o700); err != nil {
				t.Fatal(err)
			}
		}
	}

	return New([]string{filepath.Join(dir, "bin/roboconf"), "__agent"}, filepath.Join(dir, "sites"), nil), dir
}

func TestWhichAgentAMachineGets(t *testing.T) {
	const self, beside, user = "bin/roboconf", "bin/roboconf-agent", "agents/roboconf-agent-linux-amd64"
	const released = "lib/roboconf/linux-amd64/roboconf-agent"
	for name, c := range map[string]struct {
		files map[string]string
		want  string // "" for an error
	}{
		"Linux":             {map[string]string{self: "amd64", beside: "amd64", user: "amd64"}, beside},
		"one program":       {map[string]string{self: "amd64"}, self + " __agent"},
		"macOS":             {map[string]string{self: "mac", beside: "mac", released: "amd64"}, released},
		"added by the user": {map[string]string{self: "mac", beside: "mac", user: "amd64"}, user},
		"another processor": {map[string]string{self: "arm64", beside: "arm64", released: "amd64"}, released},
		"static first":      {map[string]string{self: "dynamic", beside: "dynamic", user: "amd64"}, user},
		"last resort":       {map[string]string{self: "dynamic", beside: "dynamic"}, beside},
		"a wrong name":      {map[string]string{self: "mac", user: "arm64"}, ""},
	} {
		f, dir := install(t, c.files)
		command, err := f.Agent(t.Context(), "amd64")
		if got := strings.TrimPrefix(strings.Join(command, " "), dir+"/"); got != c.want ||
			(c.want == "" && !strings.Contains(fmt.Sprint(err), user)) {
			t.Errorf("%s: %q, %v; want %q", name, got, err, c.want)
		}
	}
}

func TestCheckSaysWhatIsWrong(t *testing.T) {
	for kind, want := range map[string]string{
		"mac": "not a Linux program", "dynamic": "CGO_ENABLED=0", "arm64": "another processor", "amd64": "<nil>",
	} {
		f, _ := install(t, map[string]string{"bin/roboconf": kind})
		if err := Check(f.Own[0], "amd64"); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: %v", kind, err)
		}

		if err := Check(f.Own[0], "unknown"); kind == "arm64" && err != nil {
			t.Errorf("an unknown processor is not tried: %v", err)
		}
	}
}

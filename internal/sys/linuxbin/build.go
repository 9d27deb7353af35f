package linuxbin

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"sync"

	"github.com/roboconf/workbench/internal/i18n"
)

// Source describes the code from which this program was built on this host.
type Source struct {
	// Dir is the folder with go.mod. It is "" if it is unknown, as it is for a release.
	Dir     string
	Commit  string // "" without git, or with uncommitted changes
	Version string
}

// sourceDir is the folder of the source code. make build sets it through the linker, because -trimpath hides that
// folder.
var sourceDir string

var ownSource = sync.OnceValue(func() (s Source) {
	info, ok := debug.ReadBuildInfo()
	if !ok || path.Base(info.Path) != string(Workbench) {
		return s
	}

	s.Dir = sourceDir
	// After go install, the path leads to a checkout or to the module cache.
	if _, file, _, _ := runtime.Caller(0); filepath.IsAbs(file) {
		s.Dir = filepath.Join(filepath.Dir(file), "..", "..", "..")
	}

	if info.Main.Version != "(devel)" {
		s.Version = info.Main.Version
	}

	clean := slices.Contains(info.Settings, debug.BuildSetting{Key: "vcs.modified", Value: "false"})
	for _, setting := range info.Settings {
		if setting.Key == "vcs.revision" && clean {
			s.Commit = setting.Value
		}
	}

	return s
})

// builtFile returns the path of a program that is built on demand, and whether that file belongs to this version. It
// does if it has the same modification time as this program. The path stays the same after an upgrade, because
// containers mount it.
func (f Finder) builtFile(p Program, processor string) (file string, current bool) {
	installation := sha256.Sum256([]byte(f.Own[0]))
	file = filepath.Join(f.Store, fmt.Sprintf("built-%x", installation[:4]), "linux-"+processor, string(p))
	self, selfErr := os.Stat(f.Own[0])
	info, err := os.Stat(file)
	return file, f.Store != "" && selfErr == nil && err == nil && self.ModTime().Unix() == info.ModTime().Unix()
}

// build compiles a program and returns its path. Several processes may do that at once, because the result is moved
// into place by a rename.
func (f Finder) build(ctx context.Context, p Program, processor string) (string, error) {
	_, err := os.Stat(filepath.Join(f.Source.Dir, "cmd", string(p)))
	if err != nil || f.Source.Dir == "" || f.Store == "" || len(f.Own) == 0 {
		return "", i18n.Errorf("the source code of roboconf is not on this host")
	}

	if _, known := elfMachines[processor]; !known {
		return "", i18n.Errorf("that processor is not supported")
	}

	self, err := os.Stat(f.Own[0])
	if err != nil {
		return "", err
	}

	file, _ := f.builtFile(p, processor)
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		return "", err
	}

	work, err := os.MkdirTemp(filepath.Dir(file), ".build-")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(work)

	if f.Progress != nil {
		f.Progress(i18n.Textf("building %s for linux/%s, once for this version; that can take minutes", p, processor))
	}

	out := filepath.Join(work, string(p))
	if err := f.Source.compile(ctx, out, processor); err != nil {
		return "", err
	}

	if err := os.Chtimes(out, self.ModTime(), self.ModTime()); err != nil {
		return "", err
	}

	return file, os.Rename(out, file)
}

// compile builds a program into the file out, whose folder must be empty. The base name of out selects the program. If
// the commit is known, it builds from a clone, because the checkout may be at another version by now.
func (s Source) compile(ctx context.Context, out, processor string) error {
	steps := [][]string{{
		"go", "build", "-trimpath", "-buildvcs=auto", "-ldflags", "-s -w -X main.version=" + s.Version, "-o", out,
		"./cmd/" + filepath.Base(out),
	}}

	dir := s.Dir
	if _, err := os.Stat(filepath.Join(s.Dir, ".git")); err == nil && s.Commit != "" {
		dir = out + "-source"
		if err := os.Mkdir(dir, 0o700); err != nil {
			return err
		}
		steps = slices.Insert(steps, 0, []string{"git", "clone", "-q", "--shared", "--no-checkout", s.Dir, "."},
			[]string{"git", "checkout", "-q", "--detach", s.Commit})
	}

	// In a hook of git, these variables name the repository of the user (githooks(5)).
	env := slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "GIT_") })
	env = append(env, "CGO_ENABLED=0", "GOWORK=off", "GOOS=linux", "GOARCH="+processor, "GOAMD64=v1", "GOARM=6")
	for _, step := range steps {
		cmd := exec.CommandContext(ctx, step[0], step[1:]...)
		cmd.Dir = dir
		cmd.Env = env
		if output, err := cmd.CombinedOutput(); err != nil {
			return i18n.Errorf("%s %s: %w %s", step[0], step[1], err, string(bytes.TrimSpace(output)))
		}
	}

	return nil
}

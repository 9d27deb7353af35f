package saves_test

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

// source has a Compose file, and is outdated while the code says so.
type source struct{ dir string }

func (s source) Files() []string {
	return []string{filepath.Join(s.dir, "compose.yaml"), filepath.Join(s.dir, "mounted", "compose.yaml")}
}

func (s source) IsOutdated(context.Context) bool {
	code, _ := os.ReadFile(filepath.Join(s.dir, "app.js"))
	return string(code) == "reads DB_HOST"
}

func TestSavedComposeFileIsNoMereRestart(t *testing.T) {
	l := start(t)
	l.FollowSource(source{l.dir})

	l.write("compose.yaml", "services:")
	l.want("rebuild", "")
}

func TestMountedComposeFileRestartsNothing(t *testing.T) {
	l := start(t)
	l.FollowSource(source{l.dir})

	l.write("mounted/compose.yaml", "services:")
	l.want("rebuild", "")
	l.build("1")

	l.write("README.md", "1")
	l.want("saved README.md: copied to web in 0.00 s", "")
}

func TestComposeFileIsFollowedWithoutImages(t *testing.T) {
	l := start(t)
	l.FollowSource(source{l.dir})
	l.Building(nil)
	l.Built(nil)

	l.write("compose.yaml", "services:")
	l.want("rebuild", "")
}

func TestCodeThatChangesTheModelIsCopiedFirst(t *testing.T) {
	l := start(t)
	l.FollowSource(source{l.dir})

	l.write("app.js", "reads DB_HOST")
	l.want("saved app.js: restarted web in 0.00 s", "hold web release")
	l.want("rebuild", "")
}

// overtakenSource has its Compose file saved while it is compared with the model.
type overtakenSource struct{ source }

func (s overtakenSource) IsOutdated(context.Context) bool {
	return os.WriteFile(filepath.Join(s.dir, "compose.yaml"), []byte("services:"), 0o644) == nil
}

func TestComposeFileSavedDuringTheCheckAsksForItsOwnBuild(t *testing.T) {
	l := start(t)
	l.FollowSource(overtakenSource{source{l.dir}})

	l.write("app.js", "1")
	l.want("saved app.js: restarted web in 0.00 s", "hold web release")

	if save := l.next(); !save.Rebuild || !slices.Equal(save.Files, []string{"compose.yaml"}) {
		t.Errorf("the build is for %q (rebuild: %t), want it for compose.yaml", save.Files, save.Rebuild)
	}
}

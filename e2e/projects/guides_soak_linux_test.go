//go:build e2e && soak

package projects

import (
	"fmt"
	"path/filepath"
	"testing"

	"github.com/roboconf/workbench/internal/testing/manualtest"
)

func TestLongGuidesInALab(t *testing.T) {
	t.Parallel()
	p := newSource(t, "notes", manualtest.TutorialFiles(t))
	shell := p.shell()
	p.generate()
	shell.After("roboconf up", p.up())
	p.typeInLab(t, shell, manualtest.Guides(t, manualtest.SoakLab))
}

func TestGuidesInAnEmptyFolder(t *testing.T) {
	t.Parallel()

	for _, page := range manualtest.Guides(t, manualtest.Empty) {
		t.Run(page.Name, func(t *testing.T) {
			p := newEmptyProject(t, "shop")
			shell := p.shell()
			shell.Actual["8000:80"] = fmt.Sprint(p.port, ":80")
			shell.Actual["website"] = filepath.Base(p.dir)
			t.Cleanup(func() {
				created, _ := filepath.Glob(filepath.Join(p.dir, "*", "descriptor")) // the pattern is valid
				for _, descriptor := range created {
					p.try("roboconf", "down", "--volumes", filepath.Dir(descriptor))
				}
			})

			shell.Type(t, page)
		})
	}
}

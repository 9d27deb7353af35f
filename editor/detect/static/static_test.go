package static_test

import (
	"testing"

	"github.com/roboconf/workbench/editor/detect/detecttest"
	"github.com/roboconf/workbench/editor/detect/static"
)

func TestProjects(t *testing.T) { detecttest.Run(t, static.Language) }

func FuzzProjects(f *testing.F) { detecttest.Fuzz(f, static.Language) }

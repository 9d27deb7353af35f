package script_test

import (
	"testing"

	"github.com/roboconf/workbench/editor/detect/detecttest"
	"github.com/roboconf/workbench/editor/detect/script"
)

func TestProjects(t *testing.T) { detecttest.Run(t, script.Language, script.JavaScript) }

func FuzzProjects(f *testing.F) { detecttest.Fuzz(f, script.Language, script.JavaScript) }

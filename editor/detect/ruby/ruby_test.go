package ruby_test

import (
	"testing"

	"github.com/roboconf/workbench/editor/detect/detecttest"
	"github.com/roboconf/workbench/editor/detect/ruby"
)

func TestProjects(t *testing.T) { detecttest.Run(t, ruby.Language) }

func TestTools(t *testing.T) { detecttest.RunTools(t, ruby.Language) }

func FuzzProjects(f *testing.F) { detecttest.Fuzz(f, ruby.Language) }

func TestDevelopment(t *testing.T) { detecttest.RunDevelopment(t, ruby.Language) }

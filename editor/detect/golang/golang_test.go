package golang_test

import (
	"testing"

	"github.com/roboconf/workbench/editor/detect/detecttest"
	"github.com/roboconf/workbench/editor/detect/golang"
)

func TestProjects(t *testing.T) { detecttest.Run(t, golang.Language) }

func TestTools(t *testing.T) { detecttest.RunTools(t, golang.Language) }

func FuzzProjects(f *testing.F) { detecttest.Fuzz(f, golang.Language) }

func TestDevelopment(t *testing.T) { detecttest.RunDevelopment(t, golang.Language) }

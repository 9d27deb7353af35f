package java_test

import (
	"testing"

	"github.com/roboconf/workbench/editor/detect/detecttest"
	"github.com/roboconf/workbench/editor/detect/java"
)

func TestProjects(t *testing.T) { detecttest.Run(t, java.Language) }

func TestTools(t *testing.T) { detecttest.RunTools(t, java.Language) }

func FuzzProjects(f *testing.F) { detecttest.Fuzz(f, java.Language) }

func TestDevelopment(t *testing.T) { detecttest.RunDevelopment(t, java.Language) }

package node_test

import (
	"testing"

	"github.com/roboconf/workbench/editor/detect/detecttest"
	"github.com/roboconf/workbench/editor/detect/node"
)

func TestProjects(t *testing.T) { detecttest.Run(t, node.Language) }

func TestTools(t *testing.T) { detecttest.RunTools(t, node.Language) }

func FuzzProjects(f *testing.F) { detecttest.Fuzz(f, node.Language) }

func TestDevelopment(t *testing.T) { detecttest.RunDevelopment(t, node.Language) }

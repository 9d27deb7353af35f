package php_test

import (
	"testing"

	"github.com/roboconf/workbench/editor/detect/detecttest"
	"github.com/roboconf/workbench/editor/detect/php"
)

func TestProjects(t *testing.T) { detecttest.Run(t, php.Language, php.Pages) }

func TestTools(t *testing.T) { detecttest.RunTools(t, php.Language) }

func FuzzProjects(f *testing.F) { detecttest.Fuzz(f, php.Language, php.Pages) }

func TestDevelopment(t *testing.T) { detecttest.RunDevelopment(t, php.Language) }

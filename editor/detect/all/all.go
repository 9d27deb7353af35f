// Package all lists the languages that are recognised.
package all

import (
	"github.com/roboconf/workbench/editor/detect"
	"github.com/roboconf/workbench/editor/detect/golang"
	"github.com/roboconf/workbench/editor/detect/java"
	"github.com/roboconf/workbench/editor/detect/node"
	"github.com/roboconf/workbench/editor/detect/php"
	"github.com/roboconf/workbench/editor/detect/python"
	"github.com/roboconf/workbench/editor/detect/ruby"
	"github.com/roboconf/workbench/editor/detect/script"
	"github.com/roboconf/workbench/editor/detect/static"
)

// Languages returns the languages in the order in which they are tried. Node comes after the languages that use it for
// their assets, and languages without a manifest come last.
func Languages() []detect.Language {
	return []detect.Language{
		php.Language,
		ruby.Language,
		python.Language,
		golang.Language,
		java.Language,
		php.Pages,
		node.Language,
		python.Scripts,
		script.Language,
		static.Language,
		script.JavaScript,
		static.OnlyFolder,
	}
}

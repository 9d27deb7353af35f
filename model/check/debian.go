package check

import (
	"path"
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/debian"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/properties"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/textfile"
)

// checkUnnamedDebianRelease reports the targets that default to Debian 12 because they name no release, in an
// application with packages. It offers no fix, because data may have to be moved first.
func checkUnnamedDebianRelease(s *checker) (found []diag.Problem) {
	installs := func(c *model.Component) bool { return s.graph.Policy(c.Name).Packages != "" }
	if s.fsys == nil || len(s.result.Packages) == 0 || !slices.ContainsFunc(s.graph.Components(), installs) {
		return nil
	}

	for _, c := range s.graph.Components() {
		file := path.Join(s.result.Base, "graph", c.Name, targetFile)

		if !s.graph.IsMachine(c) {
			continue
		}

		text, _, _ := textfile.Read(s.fsys, file) // a missing file names no handler
		keys := properties.Parse(text)
		handler, _ := keys.Find("handler")
		if handler.Value == "docker" && keys.Value(debian.Key)+keys.Value(model.DockerImage) == "" {
			at := source.Place{File: file, Span: handler.ValueSpan}
			found = append(found, diag.Problem{
				Code:  diag.XOldDebian,
				Place: at,
				Range: source.NewLines(text).Range(at.Span),
			})
		}
	}

	return found
}

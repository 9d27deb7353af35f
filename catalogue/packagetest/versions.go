package packagetest

import (
	"context"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing/fstest"

	"github.com/roboconf/workbench/catalogue"
	"github.com/roboconf/workbench/catalogue/edit"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/model/packages"
	"github.com/roboconf/workbench/model/properties"
)

// upgrade replaces the package of the application by the next version, which has the given files.
func (a *application) upgrade(ctx context.Context, files fstest.MapFS) error {
	next := a.pkg.Version
	next.Patch += a.versions
	text := a.pkg.Text(packages.ManifestFile)
	e, _ := properties.Parse(text).Find("version") // the package was read

	text = text[:e.ValueSpan.Start] + next.String() + text[e.ValueSpan.End:]
	files[packages.ManifestFile] = &fstest.MapFile{Data: []byte(text)}
	ref, err := a.writeVersion(files)
	if err != nil {
		return err
	}

	return a.applyChange(ctx, func(d *edit.Draft) error { return d.Upgrade(ctx, []catalogue.Ref{ref}) })
}

// changedRecipes returns the files of a package with a harmless change in each recipe and each installer. An upgrade to
// these files stops each instance, runs its deploy recipe, and starts it again.
func changedRecipes(p *catalogue.Package) fstest.MapFS {
	files := maps.Clone(p.Files)
	for name, f := range p.Files { // any order: equal names get equal content
		switch parts := strings.Split(name, "/"); {
		case parts[0] == "graph" && len(parts) > 2:
			files[path.Join("graph", parts[1], "upgraded.txt")] = &fstest.MapFile{Data: []byte("The next version.\n")}
		case parts[0] == "installers" && path.Ext(name) == "":
			files[name] = &fstest.MapFile{Data: append(slices.Clone(f.Data), '\n'), Mode: f.Mode}
		}
	}

	return files
}

// operationScript matches the script of an operation (PL-30).
var operationScript = regexp.MustCompile(`^graph/[^/]+/scripts/(deploy|start|update|stop|undeploy)(\.[^/]*)?$`)

// oncePrefix is prepended to the name of an original script when runTwiceScript takes its place.
const oncePrefix = "once-"

// runTwiceScript is a script that runs the original script in its folder twice.
const runTwiceScript = `#!/bin/sh
script=${0%%/*}/%s
"$script" || exit
"$script" || { code=$?; echo %s fails when it runs a second time >&2; exit $code; }
`

// repeatedScripts returns the files of a package in which the script of each operation runs twice in a row, as can
// happen after an agent has exited (PL-74). count is the number of those scripts.
func repeatedScripts(p *catalogue.Package) (files fstest.MapFS, count int) {
	files = changedRecipes(p)
	for name, f := range p.Files { // any order: each has its own name
		if !operationScript.MatchString(name) {
			continue
		}

		once := oncePrefix + path.Base(name)
		files[path.Join(path.Dir(name), once)] = f
		script := fmt.Sprintf(runTwiceScript, shellword.Join(once), shellword.Join(path.Base(name)))
		files[name] = &fstest.MapFile{Data: []byte(script), Mode: 0o755}
		count++
	}

	return files, count
}

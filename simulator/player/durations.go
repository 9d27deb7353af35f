package player

import (
	"errors"
	"io/fs"
	"path/filepath"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/textfile"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/plugin/mock"
	"github.com/roboconf/workbench/simulator/profile"
)

// Durations returns a mock script that makes simulated recipes take as long as the profile in the application folder
// dir says (docs/reference/simulator.md). Recipes without a line in the profile take no time.
func Durations(dir string, app *model.Application) (mock.Script, error) {
	p, err := ReadProfile(dir)
	if err != nil {
		return nil, err
	}
	return mockScript(p, app), nil
}

// ReadProfile reads the profile of the application in dir. It returns an empty profile if the file does not exist.
func ReadProfile(dir string) (*profile.Profile, error) {
	file := filepath.Join(dir, ".roboconf", "profile")
	text, _, err := textfile.ReadFile(file)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, i18n.Errorf("read how long recipes last: %w", err)
	}

	return profile.Parse(file, text)
}

// mockScript converts a profile into a mock script. Components inherit the lines of the components that they extend.
func mockScript(p *profile.Profile, app *model.Application) mock.Script {
	s := mock.Script{}
	add := func(subject string, from ...string) {
		for op := lifecycle.Initialize; op <= lifecycle.Undeploy; op++ {
			for _, name := range from {
				if r, says := p.Line(name, op.String()); says {
					s[mock.Key{Subject: subject, Operation: op.String()}] = mock.Rule{
						Min:      r.Min,
						Max:      r.Max,
						Rate:     r.Rate,
						First:    r.First,
						ExitCode: r.Exit,
						Error:    r.Message,
					}
					break
				}
			}
		}
	}

	add("*", "*")

	for _, c := range app.Graph.Components() {
		var kinds []string
		for _, super := range app.Graph.Supers(c) {
			kinds = append(kinds, super.Name)
		}
		add(c.Name, kinds...)
	}

	for path := range model.Walk(app.Instances) {
		add(path, path)
	}

	return s
}

package catalogue

import (
	"maps"
	"slices"
	"strings"
	"testing/fstest"

	"github.com/roboconf/workbench/editor/refactor"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/packages"
	"github.com/roboconf/workbench/model/source"
)

// MachineType and ConsumerType are the placeholder types that an example uses for the machine and for the consumer of
// its binding.
const (
	MachineType  = "Machine"
	ConsumerType = "Consumer"
)

// KeyFor is the property of a binding that names its consumers.
const KeyFor = "for"

// Example is the content of example.instances: one machine with the server of a package.
type Example struct {
	*load.Result
	// Machine and Binding are the instance paths of the machine and of the binding. Each is empty if the example has
	// none.
	Machine, Binding string
}

// Example returns the example of the package.
func (p *Package) Example() Example { return ParseExample(p.Text(packages.ExampleFile)) }

// ParseExample parses the text of an example.
func ParseExample(text string) Example {
	fsys := fstest.MapFS{packages.ExampleFile: {Data: []byte(text)}}
	e := Example{Result: load.Instances(fsys, packages.ExampleFile, model.NewGraph(nil, nil), load.Options{})}
	for path := range model.Walk(e.App.Instances) {
		if e.Machine == "" {
			e.Machine = path
		}
		if e.Binding == "" && refactor.Property(e.Result, path, KeyFor) == ConsumerType {
			e.Binding = path
		}
	}

	return e
}

// Instance returns the instance at a path.
func (e Example) Instance(path string) *model.Instance { return model.Find(e.App.Instances, path) }

// With returns a copy of the example with the edits applied.
func (e Example) With(edits []source.Edit) Example {
	return ParseExample(source.Apply(e.Files[packages.ExampleFile].Text, edits))
}

// checkExample returns an error unless the example has exactly one machine, which hosts other instances, and no
// imports. Apart from the application name, the only data that it may set are the ports and named volumes of that
// machine.
func (p *Package) checkExample() error {
	e := p.Example()
	if roots := e.App.Instances; e.Unsettled || len(roots) != 1 || roots[0].Component != MachineType ||
		len(roots[0].Children) == 0 || len(e.Imports()) > 0 {
		return i18n.Errorf("%s must have one instance of %s with other instances on it, and no import",
			packages.ExampleFile, MachineType)
	}

	for path, i := range model.Walk(e.App.Instances) {
		for _, key := range slices.Sorted(maps.Keys(i.Data)) {
			name := model.DockerName(key)
			value := i.Data[key]
			if key == "application.name" || (path == e.Machine && name == model.DockerPorts) {
				continue
			}

			if path != e.Machine || name != model.DockerVolumes {
				return i18n.Errorf("%s sets data.%s, but packages can only give their machine ports and volumes",
					packages.ExampleFile, key)
			}

			for volume := range strings.SplitSeq(value, ",") {
				if name, _, _ := strings.Cut(strings.TrimSpace(volume), ":"); !model.IsID(name) {
					return i18n.Errorf("%s mounts %s, a path that leaves the package", packages.ExampleFile, name)
				}
			}
		}
	}

	return nil
}

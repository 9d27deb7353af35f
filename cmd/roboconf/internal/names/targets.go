package names

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/operation"
)

// Targets returns the instances that a command acts on when the user has typed a word: all replicas of a service, the
// instance whose path is the word with a slash before it, or else what Instances finds.
func Targets(st api.Status, word string) ([]api.Instance, error) {
	if service, found := Service(st, word); found {
		var replicas []api.Instance
		for _, replica := range service.Replicas {
			replicas = append(replicas, replica.Instance)
		}
		return replicas, nil
	}

	if i, found := At(st, "/"+word); found {
		return []api.Instance{i}, nil
	}

	found, err := Instances(st, word)
	if err != nil {
		return nil, err
	}

	return found, CheckReplicas(st, word, found)
}

// At returns the instance at a path.
func At(st api.Status, path string) (api.Instance, bool) {
	path = strings.TrimSuffix(path, "/")
	if k := slices.IndexFunc(st.Instances, func(i api.Instance) bool { return i.Path == path }); k >= 0 {
		return st.Instances[k], true
	}

	return api.Instance{}, false
}

// Machines returns the paths of the machines on which the targets of a word run, each once.
func Machines(st api.Status, word string) ([]string, error) {
	targets, err := Targets(st, word)
	if err != nil {
		return nil, err
	}

	var paths []string
	for _, i := range targets {
		if machine := MachineOf(st, i).Path; machine != "" && !slices.Contains(paths, machine) {
			paths = append(paths, machine)
		}
	}

	if len(paths) == 0 {
		return []string{targets[0].Path}, nil // the manager explains that this is not a machine
	}

	return paths, nil
}

// OnlyMachine is like Machines, for a command that acts on one machine. If there are several, its error lists the
// replicas to choose from.
func OnlyMachine(st api.Status, word string) (string, error) {
	paths, err := Machines(st, word)
	if err != nil {
		return "", err
	}

	if len(paths) == 1 {
		return paths[0], nil
	}

	targets, _ := Targets(st, word) // Machines has found them
	var labels []string
	for _, i := range targets {
		labels = append(labels, Label(st, i.Path))
	}

	return "", i18n.Errorf("%s is ambiguous; use one of: %s", word, strings.Join(labels, ", "))
}

// Phrase is an operation, a fault or a line of a scenario that has a name where its grammar needs a path, such as
// "stop web".
type Phrase struct {
	words []string
	index int // the position of the name in words
}

// FindPhrase looks for a name in the words of a line that isValid rejects. It returns false if the line is valid as it
// is, or if no path in place of a word makes it valid.
func FindPhrase(words []string, isValid func(line string) bool) (Phrase, bool) {
	line := strings.Join(words, " ")
	if isValid(line) {
		return Phrase{}, false
	}

	// The search goes backwards, so that the name in "stop all web" is web.
	words = strings.Fields(line)
	for k := len(words) - 1; k > 0; k-- {
		p := Phrase{words, k}
		if !strings.HasPrefix(words[k], "/") && isValid(p.With("/"+words[k])) {
			return p, true
		}
	}

	return Phrase{}, false
}

// Name returns the word that stands in place of a path.
func (p Phrase) Name() string { return p.words[p.index] }

// With returns the line with a path in place of the name.
func (p Phrase) With(path string) string {
	words := slices.Clone(p.words)
	words[p.index] = path

	return strings.Join(words, " ")
}

// Lines returns one line for each instance that the name stands for. If the line only applies to machines, the name
// stands for the machines of those instances.
func (p Phrase) Lines(st api.Status) ([]string, error) {
	paths, err := p.paths(st)

	var lines []string
	for _, path := range paths {
		lines = append(lines, p.With(path))
	}

	return lines, err
}

// paths returns the paths that the name stands for in this line.
func (p Phrase) paths(st api.Status) ([]string, error) {
	line := p.With("/" + p.Name())
	op, _ := operation.Read(line) // it is nil for a line of another kind
	injected, _ := fault.Read(line)

	switch op.(type) {
	case operation.Replicate: // the copy has one name, so one replica is copied
		paths, err := Machines(st, p.Name())
		return paths[:min(1, len(paths))], err
	case operation.Ping, operation.SetLogLevel, operation.GatherLogs:
		return Machines(st, p.Name())
	}

	switch injected.(type) {
	case nil, fault.Crash, fault.Fail, fault.Slow:
	default:
		return Machines(st, p.Name())
	}

	targets, err := Targets(st, p.Name())
	if err != nil {
		return nil, err
	}

	var paths []string
	for _, i := range targets {
		paths = append(paths, i.Path)
		if startsParts(op) {
			paths = append(paths, partsToStart(st, i)...)
		}
	}

	return paths, nil
}

// startsParts reports whether an operation on a replica has to be repeated for its parts. Stopping a replica stops its
// parts, but starting it does not start them.
func startsParts(op operation.Op) bool {
	request, isRequest := op.(operation.Request)
	return isRequest && request.State == lifecycle.DeployedStarted
}

// partsToStart returns the paths of the parts of a replica that are not started. Jobs are left out.
func partsToStart(st api.Status, replica api.Instance) []string {
	service, k, found := find(st.Services(), replica.Path)
	if !found || service.Replicas[k].Path != replica.Path {
		return nil
	}

	var paths []string
	for _, part := range service.Replicas[k].Parts {
		if !part.Job && !part.Started() {
			paths = append(paths, part.Path)
		}
	}

	return paths
}

package launch

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/internal/execwire"
	"github.com/roboconf/workbench/runtime/agentd/pid1"
	"github.com/roboconf/workbench/runtime/patch/tree"
	"github.com/roboconf/workbench/runtime/plugin/program"
)

// answerCluster answers the requests that the manager makes through the engine of a cluster, and returns the exit code.
// found is false for other requests.
func (p *Program) answerCluster(q execwire.Request) (code int, found bool) {
	var err error
	switch q.Mode {
	case execwire.SearchFolders:
		return p.searchFolders(q.Args), true
	case execwire.ListWritten:
		err = p.printWrittenFiles()
	case execwire.ReplaceSettings:
		err = replaceSettings(strings.Join(q.Args, ""))
	default:
		return 0, false
	}

	if err != nil {
		fmt.Fprintln(p.Err, "roboconf-agent:", err)
		return Failed, true
	}

	return Fine, true
}

// replaceSettings reads new user data of the given size from the standard input.
func replaceSettings(size string) error {
	text, err := io.ReadAll(os.Stdin)
	if err != nil {
		return err
	}
	if strconv.Itoa(len(text)) != size { // The connection has broken.
		return io.ErrUnexpectedEOF
	}

	return pid1.ReplaceSettings(text)
}

// printWrittenFiles prints the files that a container engine would pass on to the next container.
func (p *Program) printWrittenFiles() error {
	variables, started, err := pid1.DescribeContainer()
	if err != nil {
		return err
	}

	q := tree.UntouchedQuery{Since: started, Roots: strings.Split(variables[program.WritableVariable], ":")}
	q.Roots = append(q.Roots, path.Join(os.Getenv("ROBOCONF_AGENT_DATA"), "data"))
	if q.Mounts, err = tree.Mounts(); err != nil {
		return err
	}

	for name, value := range variables {
		if !strings.HasPrefix(name, program.VariablePrefix) {
			continue
		}

		described, err := program.Decode(value)
		if err != nil {
			return err
		}

		q.Roots = append(q.Roots, described.Dir)
		for _, file := range described.Files { // The agent writes them again.
			q.Mounts = append(q.Mounts, file.Path)
		}
	}

	for i, root := range q.Roots {
		q.Roots[i] = strings.TrimRight(root, "/")
	}
	q.Roots = slices.DeleteFunc(q.Roots, func(root string) bool { return root == "" })

	files, err := q.Written()
	if err != nil {
		return err
	}

	return json.NewEncoder(p.Out).Encode(files)
}

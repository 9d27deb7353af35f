package launch

import (
	"encoding/json"
	"fmt"

	"github.com/roboconf/workbench/runtime/agentd/dbscan"
)

// searchFolders searches folders for databases, prints the results, and returns the exit code.
func (p *Program) searchFolders(folders []string) int {
	var results []dbscan.Result
	for _, folder := range folders {
		result, err := dbscan.Search(folder)
		if err != nil {
			fmt.Fprintln(p.Err, "roboconf-agent:", err)
			return Failed
		}
		results = append(results, result)
	}

	if err := json.NewEncoder(p.Out).Encode(results); err != nil {
		return Failed
	}

	return Fine
}

package launch

import (
	"encoding/json"
	"fmt"

	"github.com/roboconf/workbench/runtime/patch/tree"
)

// checkUntouched prints the answer to a tree.UntouchedQuery, and returns the exit code.
func (p *Program) checkUntouched(encoded string) int {
	var q tree.UntouchedQuery
	if err := json.Unmarshal([]byte(encoded), &q); err != nil {
		fmt.Fprintln(p.Err, "roboconf-agent:", err)
		return Usage
	}

	fmt.Fprintln(p.Out, q.Untouched())
	return Fine
}

package up

import (
	"context"
	"fmt"
	"strings"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/runtime/api"
)

const copyVolumesHelp = "start new volumes with a copy of the earlier data that the plan names"

// askCopyVolumes returns whether the user wants the copies of volumes that a plan offers. Without --copy-volumes, it
// asks in the terminal if it can.
func (u *runner) askCopyVolumes(ctx context.Context, p api.Plan) (bool, error) {
	if len(p.VolumeCopies) == 0 || p.Doable == 0 {
		return false, nil
	}

	var names []string
	for _, c := range p.VolumeCopies {
		names = append(names, c.From)
	}
	sources := strings.Join(names, ", ")

	wanted := u.copyVolumes
	asksNothing := u.environment != "" && u.question == "" // as with push --yes
	if in := cli.TerminalOf(u.out.streams.In); in != nil && !wanted && !asksNothing {
		fmt.Fprint(u.out.streams.Err, u.out.streams.Text("Start with a copy of the data in %s? [y/N]", sources)+" ")
		answer, err := cli.ReadLine(ctx, in, u.managerExited)
		if err != nil {
			return false, err
		}
		wanted = cli.IsYes(strings.TrimSpace(answer))
	}

	if wanted {
		u.out.notify("copying %s, so the new volumes do start with these data", sources)
	}

	return wanted, nil
}

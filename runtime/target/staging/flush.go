package staging

import (
	"bytes"
	"cmp"
	"context"
	"io"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/execwire"
	"github.com/roboconf/workbench/internal/i18n"
)

// Gaps lists the data that a backup lacks, see target.Collected.
type Gaps struct {
	Unsaved, Omitted []i18n.Text
}

// Omit adds an entry to the sorted list of what the backup omits, unless it is already there.
func (g *Gaps) Omit(what i18n.Text) {
	if at, known := slices.BinarySearch(g.Omitted, what); !known {
		g.Omitted = slices.Insert(g.Omitted, at, what)
	}
}

// Flush asks the servers on a machine to write the data that they hold only in memory, and returns the report of its
// helper. instances are the deployed instances of all machines. A helper that fails counts as unsaved data.
func (g *Gaps) Flush(
	ctx context.Context, run execwire.Transport, machine string, instances []string,
) execwire.FlushReport {
	onMachine := slices.DeleteFunc(slices.Clone(instances), func(p string) bool { return !IsWithin(p, machine) })

	report, err := runFlushHelper(ctx, run, execwire.Request{Mode: execwire.Flush, Path: machine, Args: onMachine})
	if err != nil {
		g.Unsaved = append(g.Unsaved, i18n.Textf("%s could not be asked to save its data: %v", machine, err))
	}

	return report
}

func runFlushHelper(ctx context.Context, run execwire.Transport, q execwire.Request) (r execwire.FlushReport, _ error) {
	session, err := execwire.Open(ctx, run, q)
	if err != nil {
		return r, err
	}

	var out bytes.Buffer
	_, err = session.Run(strings.NewReader(""), &out, io.Discard)
	err = cmp.Or(err, i18n.Unmarshal(out.Bytes(), &r))

	return r, err
}

// AddServer records why the backup lacks the data of a flushed server, if it does. isCopied says whether the backup has
// the folder of the server.
func (g *Gaps) AddServer(machine string, s execwire.Flushed, isCopied bool) {
	switch {
	case s.Volatile:
		g.Omit(i18n.Textf("the data of %s on %s, which is set to save nothing", s.Program, machine))

	case s.Failure != "":
		g.Unsaved = append(g.Unsaved,
			i18n.Textf("%s on %s has not saved its data (%s); see docs/guides/backups.md",
				s.Program, machine, s.Failure))

	case !isCopied:
		g.Omit(i18n.Textf("the data of %s on %s, whose folder %s is in no volume", s.Program, machine, s.Dir))
	}
}

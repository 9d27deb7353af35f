package cluster

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/execwire"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
)

func TestACommandOnlySucceedsWithItsWholeOutput(t *testing.T) {
	type frame struct {
		kind    execwire.Kind
		payload string
	}

	ready, output := frame{execwire.Ready, ""}, frame{execwire.Output, "helped"}

	for name, c := range map[string]struct {
		frames []frame
		err    error  // what the engine returns for the helper
		want   string // "" for a failure
	}{
		"a whole output":    {frames: []frame{ready, output, {execwire.Exit, "\x00"}}, want: "helped"},
		"a dropped end":     {frames: []frame{ready, output}},
		"an older agent":    {frames: []frame{{execwire.Exit, "\x00unsupported"}}, want: "direct"},
		"no agent":          {err: errors.New("executable file not found"), want: "direct"},
		"a lost connection": {err: &target.Error{Class: target.Unavailable, Err: io.EOF}},
	} {
		engine := func(_ context.Context, t cluster.Terminal, command []string) (int, error) {
			if !execwire.IsHelper(command) {
				_, err := io.WriteString(t.Out, "direct")
				return 0, err
			}

			go func() { _, _ = io.Copy(io.Discard, t.In) }()
			if c.frames != nil {
				_, _ = io.WriteString(t.Out, execwire.Greeting)
			}

			for _, f := range c.frames {
				_ = (&execwire.Sender{To: t.Out}).Send(f.kind, []byte(f.payload))
			}

			return 0, c.err
		}

		var out strings.Builder
		_, err := runConfirmed(t.Context(), engine, cluster.Terminal{Out: &out}, []string{"cat"})

		if (err != nil) != (c.want == "") || (err == nil && out.String() != c.want) {
			t.Errorf("%s: the output is %q, with the error %v; want %q", name, &out, err, c.want)
		}
	}
}

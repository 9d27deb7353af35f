package stage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
	"github.com/roboconf/workbench/runtime/target/staging"
)

// worker runs scripts in a container.
type worker struct{ cluster.Worker }

// scan runs a script, and parses the words that it prints.
func (w worker) scan(ctx context.Context, s target.StageScript, values ...any) error {
	var out strings.Builder
	s.Out = &out
	if err := w.Run(ctx, s); err != nil {
		return err
	}

	_, err := fmt.Sscan(out.String(), values...)
	return err
}

// noFolder is the size of a folder that does not exist.
const noFolder = -1

// sizeScript prints the bytes that each folder in its arguments takes, or noFolder. Files may vanish meanwhile.
const sizeScript = `for folder; do
	if [[ -d $folder ]]; then du -sB1 "$folder" | cut -f 1 || true; else echo -1; fi
done`

// sizesOf returns the size of each folder.
func (w worker) sizesOf(ctx context.Context, folders []string) ([]int64, error) {
	sizes := make([]int64, len(folders))
	values := make([]any, len(folders))
	for i := range sizes {
		values[i] = &sizes[i]
	}

	return sizes, w.scan(ctx, target.StageScript{Text: sizeScript, Args: folders}, values...)
}

// endpoint is one side of a copy.
type endpoint struct {
	worker
	script target.StageScript
}

func sender(w worker, mode staging.Mode, folder string) endpoint {
	return endpoint{w, target.StageScript{Text: staging.CopyScript, Args: []string{"send", string(mode), folder}}}
}

// connect runs a sender and a receiver of staging.CopyScript, with the output of each as the input of the other.
func connect(ctx context.Context, from, to endpoint) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	filesIn, filesOut := io.Pipe()
	repliesIn, repliesOut := io.Pipe()
	from.script.In = repliesIn
	from.script.Out = filesOut
	to.script.In = filesIn
	to.script.Out = repliesOut

	// When one side ends, the other one finds the end of its input, and its writes fail. The first error is the cause.
	results := make(chan error, 2)
	run := func(e endpoint, in *io.PipeReader, out *io.PipeWriter) {
		err := e.Run(ctx, e.script)
		results <- err
		_ = errors.Join(in.Close(), out.Close()) // Closing a pipe does not fail.
	}

	go run(from, repliesIn, filesOut)
	go run(to, filesIn, repliesOut)

	first := <-results
	if first != nil {
		cancel()
	}

	return cmp.Or(first, <-results)
}

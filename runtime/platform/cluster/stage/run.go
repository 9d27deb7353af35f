package stage

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
	"github.com/roboconf/workbench/runtime/target/staging"
)

// wrapperScript runs the command after its first argument.
//
// The input begins with the variables of the command and an empty one, because they may be secrets, and the audit log
// of a cluster has each command.
//
// Kubernetes can drop the output that is still on its way when a command exits, and report a success. So the output
// ends with the exit code and the last errors between two copies of the marker $1, and the script stays until the
// client has disconnected.
const wrapperScript = `while IFS= read -r -d '' variable && [[ $variable ]]; do export "$variable"; done
errors=$(mktemp) || exit
"${@:2}" 2>"$errors"
printf '%s%d ' "$1" $?; tail -c 4096 "$errors"; rm -f "$errors"; printf %s "$1"
for _ in {1..3600}; do sleep 1; printf . || exit; done`

// Run runs a script as target.Stage.Run specifies.
func (w worker) Run(ctx context.Context, s target.StageScript) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)

	variables := strings.NewReader(strings.Join(append(slices.Clip(s.Env), "\x00"), "\x00"))
	in := &checkedInput{io.MultiReader(variables, cmp.Or[io.Reader](s.In, strings.NewReader(""))), cancel}

	// Text never ends with the first byte of the marker, so a script that waits for an answer is not held back.
	out := &markedOutput{to: cmp.Or(s.Out, io.Discard), marker: []byte("\x1e" + rand.Text()), end: cancel}
	command := append([]string{"bash", "-c", wrapperScript, "bash", string(out.marker)}, staging.Command(s)...)

	var stderr staging.Tail
	code, err := w.Exec(ctx, cluster.Terminal{In: in, Out: out, Err: &stderr}, command)

	switch cause := context.Cause(ctx); {
	case errors.Is(cause, errComplete):
		return out.result()
	case cause != nil:
		return cause
	case err != nil:
		return err
	case code != 0:
		return i18n.Errorf("the container for backups has ended a command: %v", stderr.Failure(code))
	}

	return io.ErrUnexpectedEOF
}

// errComplete ends the connection of a script whose whole output has arrived.
var errComplete = errors.New("complete")

// checkedInput ends a connection if its input fails, so that no result of half an input counts.
type checkedInput struct {
	io.Reader
	end context.CancelCauseFunc
}

func (in *checkedInput) Read(p []byte) (int, error) {
	n, err := in.Reader.Read(p)
	if err != nil && err != io.EOF {
		in.end(err)
	}

	return n, err
}

// markedOutput splits the output of wrapperScript into that of its command and the trailer.
type markedOutput struct {
	to     io.Writer
	marker []byte
	end    context.CancelCauseFunc // gets errComplete, or the error of a write

	held      []byte // the last bytes, which may begin the marker
	inTrailer bool
	trailer   []byte
}

func (out *markedOutput) Write(p []byte) (int, error) {
	rest := p
	if !out.inTrailer {
		var err error
		if rest, err = out.passOn(p); err != nil {
			out.end(err)
			return 0, err
		}
	}

	out.trailer = append(out.trailer, rest...)
	if bytes.Contains(out.trailer, out.marker) {
		out.end(errComplete)
	}

	return len(p), nil
}

// passOn writes the bytes before the marker, and returns those after it.
func (out *markedOutput) passOn(p []byte) (rest []byte, err error) {
	if len(out.held) > 0 {
		p = append(out.held, p...)
	}

	p, rest, out.inTrailer = bytes.Cut(p, out.marker)
	out.held = nil

	// The first byte of the marker does not occur in it again.
	tailStart := max(0, len(p)-len(out.marker))
	if at := bytes.LastIndexByte(p[tailStart:], out.marker[0]); at >= 0 && !out.inTrailer {
		if tail := p[tailStart+at:]; bytes.HasPrefix(out.marker, tail) {
			out.held = bytes.Clone(tail)
			p = p[:tailStart+at]
		}
	}

	if len(p) > 0 {
		_, err = out.to.Write(p)
	}

	return rest, err
}

// result returns the error of the command in a complete trailer, or nil.
func (out *markedOutput) result() error {
	trailer, _, _ := bytes.Cut(out.trailer, out.marker)
	number, lastErrors, _ := bytes.Cut(trailer, []byte(" "))

	code, err := strconv.Atoi(string(number))
	if err != nil || code == 0 {
		return err
	}

	stderr := staging.Tail(lastErrors)
	return stderr.Failure(code)
}

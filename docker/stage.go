package docker

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/moby/moby/api/pkg/stdcopy"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/staging"
)

var _ target.BackupHandler = (*Handler)(nil)

// stage implements target.Stage as a container of ServerImage. Its files are in an anonymous volume, which the engine
// removes together with the container.
type stage struct {
	*buildContainer
	handler *Handler
	app     target.Key
	image   string
}

// CanStage reports whether the engine has the current ServerImage, so that OpenStage does not have to build it. It
// returns false if the engine cannot be reached.
func (h *Handler) CanStage(ctx context.Context) bool {
	e, err := h.engineAt(ctx, "")
	if err != nil {
		return false
	}

	id, current, _ := e.ImageID(ctx, ServerImage()) // OpenStage reports errors
	return id != "" && current
}

// OpenStage implements target.BackupHandler. The stage uses the network of the host, so that addresses mean the same in
// the stage as on the host.
func (h *Handler) OpenStage(ctx context.Context, app target.Key, o target.StageOptions) (target.Stage, error) {
	e, err := h.engineAt(ctx, "")
	if err != nil {
		return nil, err
	}

	s := &stage{handler: h, app: app}
	name := ""

	s.image, err = e.Prepare(ctx, ServerImage(), h.progress)
	if err != nil {
		return nil, err
	}

	host := container.HostConfig{
		NetworkMode: "host",
		Tmpfs:       map[string]string{"/run": ""},
		Mounts:      []mount.Mount{{Type: mount.TypeVolume, Target: "/stage"}},
	}

	if o.Folder != "" { // unlike a mount, a bind creates the folder
		host.Binds = []string{o.Folder + ":" + target.StageMount}
	}
	if o.Exclusive {
		name = app.Name(maxNameLength) + ".backup"
	}

	w, err := e.StartWorker(ctx, name, s.image, host)
	if err != nil {
		return nil, err
	}

	s.buildContainer = w.container
	return s, nil
}

func (s *stage) Close(ctx context.Context) error { return s.close(ctx) }

func (s *stage) Run(ctx context.Context, script target.StageScript) error {
	return s.runBash(ctx, script)
}

func (s *stage) NeedRoom(ctx context.Context, bytes int64) error {
	free, err := s.runForNumber(ctx, "df -B1 --output=avail /stage | tail -n 1")
	if needed := bytes + staging.DiskReserve; err == nil && free < needed {
		return i18n.Errorf("the disk of the container engine is too full: %d MiB are needed, and %d MiB are free",
			needed>>20, free>>20)
	}
	return err
}

// runForNumber runs a script and returns the first number that it prints.
func (c *buildContainer) runForNumber(ctx context.Context, script string) (n int64, err error) {
	var out strings.Builder
	if err = c.runBash(ctx, target.StageScript{Text: script, Out: &out}); err == nil {
		_, err = fmt.Sscan(out.String(), &n)
	}
	return n, err
}

// runBash runs a script with bash, as target.Stage.Run specifies.
func (c *buildContainer) runBash(ctx context.Context, s target.StageScript) error {
	session, err := c.engine.startExec(ctx, c.id, client.ExecCreateOptions{Cmd: staging.Command(s), Env: s.Env})
	if err != nil {
		return err
	}
	defer context.AfterFunc(ctx, session.Close)() // a blocked read ignores the context

	sent := make(chan error, 1)
	go func() {
		_, err := io.Copy(session.Conn, cmp.Or[io.Reader](s.In, strings.NewReader("")))
		_ = session.CloseWrite() // the script may have exited
		sent <- err
	}()

	var stderr staging.Tail
	_, err = stdcopy.StdCopy(cmp.Or(s.Out, io.Discard), &stderr, session.Reader)
	session.Close()
	err = cmp.Or(ctx.Err(), err, <-sent)

	result, inspectErr := c.engine.api.ExecInspect(ctx, session.id, client.ExecInspectOptions{})
	if result.ExitCode != 0 {
		return stderr.Failure(result.ExitCode)
	}

	if result.Running {
		inspectErr = io.ErrUnexpectedEOF
	}

	return cmp.Or(err, inspectErr)
}

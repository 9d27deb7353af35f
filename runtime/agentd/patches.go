package agentd

import (
	"context"
	"errors"
	"net"
	"os"
	"path/filepath"
	"time"

	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/patch"
	"github.com/roboconf/workbench/runtime/patch/tree"
	"github.com/roboconf/workbench/runtime/plugin/files"
	"github.com/roboconf/workbench/runtime/plugin/program"
	"github.com/roboconf/workbench/runtime/plugin/service"
)

// servePatches accepts the clients of package patch in the background, until the context is cancelled. Only the agent's
// account can reach the socket.
func (h *effectHandler) servePatches(ctx context.Context) error {
	services, isReal := h.services.(*service.Supervisor)
	if !isReal || h.cfg.Dir != patch.AgentDir {
		return nil
	}

	o := tree.Options{
		Dir:       patch.Dir,
		Inherited: tree.InheritedPrefix,
		Mounts:    tree.Mounts,
		Source:    func(name string) (string, time.Time) { return files.SourceOf(h.cfg.Dir, name) },
	}

	for _, encoded := range h.cfg.Programs {
		p, _ := program.Decode(encoded) // Starting the program reports this error.
		o.Keep = append(o.Keep, filepath.Clean(p.Dir))
	}

	changed, err := tree.Open(o)
	if err = errors.Join(err, os.RemoveAll(patch.Socket)); err != nil {
		return err
	}

	listener, err := net.Listen("unix", patch.Socket)
	if err != nil {
		return err
	}

	h.patches = &patch.Server{Files: changed, Processes: &programRunner{h: h, services: services, agentCtx: ctx}}

	h.wg.Go(func() {
		<-ctx.Done()
		_ = listener.Close() // This makes Accept return.
	})

	h.wg.Go(func() {
		for stream, err := listener.Accept(); err == nil; stream, err = listener.Accept() {
			h.wg.Go(func() { h.patches.Serve(ctx, stream) })
		}
	})

	return nil
}

// undoPatches restores the directory of an instance before a recipe replaces or removes its files.
func (h *effectHandler) undoPatches(dir string, r agent.Run) error {
	changesFiles := r.Replace || r.Op == lifecycle.Initialize || r.Op == lifecycle.Undeploy
	if h.patches == nil || !changesFiles {
		return nil
	}
	return h.patches.Reset(dir)
}

// patchedFiles returns the paths of the files that a client has written, as opposed to a program.
func (h *effectHandler) patchedFiles() []string {
	if h.patches == nil {
		return nil
	}
	return h.patches.Files.Copied()
}

package deployment

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/filelock"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/runtime/api"
)

const (
	socketName = "control.sock"
	// socketFile holds the path of the socket if that cannot be in the folder of the deployment. Other terminals may have another TMPDIR.
	socketFile = "socket"
	longest    = 100 // maximum length of a socket's path in bytes, on the strictest system
)

// listen answers other programs of this user until closeServer.
func (s *Running) listen() error {
	at, err := s.makeSocket()
	if err == nil {
		s.server, err = api.Listen(at, s.routes())
	}
	return err
}

// restoreSocket makes the socket again if it was deleted, as cleaners of temporary folders do.
func (s *Running) restoreSocket() {
	at, _ := s.Current().socket() // an unreadable path is replaced too
	if _, err := os.Stat(s.Dir); err != nil || s.server.ListensAt(at) {
		return
	}
	at, err := s.Current().makeSocket()
	if err == nil {
		err = s.server.Move(at)
	}
	if err != nil {
		s.log.Warn("make the control socket again", "error", err)
	}
}

// closeServer ends all responses.
func (s *Running) closeServer() {
	if s.server == nil {
		return
	}
	s.leaving.Do(func() { close(s.leaves) }) // updates do not end with their clients
	s.server.Close()
	s.server = nil
	if err := s.removeSocket(); err != nil {
		s.log.Warn("remove the control socket", "error", err)
	}
}

// makeSocket returns a path for the socket that no other deployment has. Its length is limited, so a deep folder gets a new temporary folder, which
// only this user can enter.
func (f Record) makeSocket() (string, error) {
	if near := f.path(socketName); len(near) <= longest {
		return near, nil
	}
	if err := f.removeSocket(); err != nil { // of a killed manager
		return "", err
	}
	dir, err := os.MkdirTemp("", "roboconf-")
	if err == nil && len(filepath.Join(dir, socketName)) > longest {
		err = os.Remove(dir)
		if err == nil {
			dir, err = os.MkdirTemp("/tmp", "roboconf-")
		}
	}
	if err != nil {
		return "", fmt.Errorf("make a folder for the control socket: %w", err)
	}
	at := filepath.Join(dir, socketName)
	return at, writePrivate(f.path(socketFile), []byte(at))
}

// socket returns the path of the socket; "" if there is none outside of the folder of the deployment.
func (f Record) socket() (string, error) {
	if f.via != "" {
		return f.via, nil
	}
	if near := f.path(socketName); len(near) <= longest {
		return near, nil
	}
	at, err := os.ReadFile(f.path(socketFile))
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	return string(at), err
}

// removeSocket removes a socket outside of the folder of the deployment, with its folder.
func (f Record) removeSocket() error {
	at, err := f.socket()
	if err != nil || at == "" || at == f.path(socketName) {
		return err
	}
	for _, file := range []string{at, filepath.Dir(at), f.path(socketFile)} {
		if err := os.Remove(file); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("remove the control socket: %w", err)
		}
	}
	return nil
}

// ask sends a request to the manager of the deployment. Without one it returns api.ErrNobody.
func (f Record) ask(ctx context.Context, route string, parameters any, take func(part json.RawMessage) error) error {
	at, err := f.socket()
	if err != nil {
		return fmt.Errorf("find the control socket of %s: %w", f.Name, err)
	}
	if at == "" {
		if at = f.sharedSocket(); !f.answersAt(ctx, at) {
			return fmt.Errorf("%s: %w", route, api.ErrNoManager)
		}
	}
	if f.via != "" { // the network may be away for a while
		ctx = api.WithTimeout(ctx, api.Never)
	}
	err = api.Call(ctx, at, f.route(route), parameters, take)
	if errors.Is(err, api.ErrVersion) && f.Joined == 0 { // a version whose deployments have one application
		err = api.Call(ctx, at, route, parameters, take)
	}
	if errors.Is(err, api.ErrUnresponsive) {
		return f.unresponsive()
	}
	return err
}

// unresponsive returns the error for a process that has the lock of the deployment but does not answer.
func (f Record) unresponsive() error {
	return fmt.Errorf("the manager of %s (process %s) %w; if it is suspended, continue it with kill -CONT %[2]s; "+
		"otherwise end it with kill -9 %[2]s: the machines keep running, and %[4]s starts another one",
		cmp.Or(f.Name, f.Dir), filelock.Holder(f.path(lockFile)), api.ErrUnresponsive, f.startCommand())
}

// startCommand returns the command that starts a manager for the deployment.
func (f Record) startCommand() string {
	if f.Environment != "" {
		return shellword.Join("roboconf", "push", f.Source, "--to", f.Environment)
	}
	return shellword.Join("roboconf", "up", f.Source)
}

// askManager is ask for requests that only a manager can answer. It waits for one that has no socket at the moment.
func (f Record) askManager(ctx context.Context, route string, parameters any, take func(json.RawMessage) error) error {
	return f.askOrRead(ctx, route, parameters, take, func() error { return notRunning{f} })
}

// notRunning is api.ErrNobody in words for users.
type notRunning struct{ f Record }

func (notRunning) Unwrap() error { return api.ErrNoManager }
func (e notRunning) Error() string {
	return fmt.Sprintf("the manager of %s is not running; start it with %s", e.f.Name, e.f.startCommand())
}

// vanished reports whether a request failed because the application was removed meanwhile.
func (f Record) vanished(ctx context.Context, err error) bool {
	if errors.Is(err, api.ErrEnded) {
		_, _ = WaitExit(ctx, f) // a manager closes its socket before it removes the folder
	}
	return err != nil && f.via == "" && f.isRemoved()
}

// isRemoved reports whether the application has left the deployment, or the deployment was removed or replaced.
func (f Record) isRemoved() bool {
	now, err := readFolder(f.Dir)
	return errors.Is(err, fs.ErrNotExist) || err == nil && (!now.has(f.Source) || !now.Created.Equal(f.Created))
}

// route returns the route of a request for the chosen application. It always has its name: the first application may be another one when the request
// arrives.
func (f Record) route(route string) string {
	if f.Name == "" {
		return route
	}
	return strings.Replace(route, "/v1/", ofApplication+url.PathEscape(f.Name)+"/", 1)
}

// askOrRead sends a request to the manager of the deployment. Without one, it calls read under the lock.
//
// Other readers, and a manager that starts or ends, hold the lock without answering. Then it tries both again.
func (f Record) askOrRead(ctx context.Context, route string, parameters any, take func(part json.RawMessage) error, read func() error) error {
	return whileHeld(ctx, func() error {
		err := f.ask(ctx, route, parameters, take)
		if !errors.Is(err, api.ErrNoManager) || f.via != "" {
			return err
		}
		unlock, err := lock(f.path(lockFile))
		switch {
		case errors.Is(err, fs.ErrNotExist):
			return fmt.Errorf("read the deployment of %s: %w (%w)", f.Source, ErrNone, fs.ErrNotExist)
		case err != nil:
			return fmt.Errorf("read the deployment of %s: %w", f.Source, err)
		}
		defer unlock()
		return read()
	})
}

// answers reports whether a process manages the deployment in this folder.
func (f Record) answers(ctx context.Context) bool {
	known, err := readFolder(f.Dir)
	return err == nil && !errors.Is(known.ask(ctx, getStatus, nil, nil), api.ErrNoManager)
}

// whileHeld tries again for as long as another program holds the lock: at most for patience, because a broker may be
// starting, unless the caller chose a shorter timeout than usual.
func whileHeld(ctx context.Context, try func() error) error {
	limit := time.NewTimer(exitTimeout)
	if timeout := api.Timeout(ctx); timeout > 0 && timeout < api.DefaultTimeout {
		limit.Reset(timeout)
	}
	defer limit.Stop()
	tick := time.NewTicker(50 * time.Millisecond)
	defer tick.Stop()
	for {
		err := try()
		if !errors.Is(err, ErrHeld) {
			return err
		}
		select {
		case <-tick.C:
		case <-limit.C:
			return err
		case <-ctx.Done():
			return err
		}
	}
}

// sharedSocket returns the socket of earlier versions for a deep folder. Deployments of one application in several state folders
// have the same.
func (f Record) sharedSocket() string {
	return filepath.Join(os.TempDir(), fmt.Sprintf("roboconf-%d", os.Getuid()), f.Domain+".sock")
}

// answersAt reports whether the process that listens on a socket manages this deployment: it holds the lock.
func (f Record) answersAt(ctx context.Context, at string) bool {
	var st api.Status
	if err := api.Call(ctx, at, getStatus, nil, func(part json.RawMessage) error { return json.Unmarshal(part, &st) }); err != nil {
		return false
	}
	return filelock.Holder(f.path(lockFile)) == fmt.Sprint(st.Pid)
}

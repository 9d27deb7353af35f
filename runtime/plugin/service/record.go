package service

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/cgroup"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/plugin"
	"github.com/roboconf/workbench/runtime/plugin/process"
)

// These are the files in the folder of a service.
const (
	recordFile  = "service.json" // exists from before the program runs until the service is stopped
	outputFile  = "output.log"
	offsetFile  = "output.sent" // how much of the output was sent
	contextFile = "context.json"
)

// record is what a later agent process needs to adopt or stop a service. It is not synced to the disk, because no
// process survives a power failure.
type record struct {
	Format  int           `json:"format"` // 1; later formats only add fields
	Path    string        `json:"path"`
	Process process.ID    `json:"process"`
	Boot    string        `json:"boot"`   // identifies the boot of the machine, which may be a container
	Digest  string        `json:"digest"` // the digest of the commandSpec that the process uses
	Grace   time.Duration `json:"grace"`
	Began   time.Time     `json:"began"`
	Ready   bool          `json:"ready,omitempty"` // the service has been ready
	// Recipe is the folder with the files of the instance. Earlier agents stored none.
	Recipe string `json:"recipe,omitempty"`
	// StopSignal is set for the program of an image.
	StopSignal string `json:"stopSignal,omitempty"`
	// Foreign holds the inodes of the sockets that listened on the port of the service before it started. For a program
	// with a web port, it holds the sockets on all ports.
	Foreign []string `json:"foreign,omitempty"`
	// Web is the socket on which the program of an image was found to serve HTTP.
	Web netip.AddrPort `json:"web,omitzero"`
	// Listen holds the variables that told the program where to listen.
	Listen []string `json:"listen,omitempty"`
	// HandedOver is true from MoveRecords until the instance at Path is started.
	HandedOver bool `json:"handedOver,omitempty"`
}

func (r record) write(folder string) error {
	text, err := json.Marshal(r)
	name := filepath.Join(folder, recordFile)
	if err == nil {
		err = os.WriteFile(name+".new", text, 0o600)
	}
	if err == nil {
		err = os.Rename(name+".new", name)
	}

	if err != nil {
		return i18n.Errorf("record the service: %w", err)
	}

	return nil
}

func readRecord(folder string) (r record, ok bool) {
	text, err := os.ReadFile(filepath.Join(folder, recordFile))
	return r, err == nil && json.Unmarshal(text, &r) == nil
}

func (svc *service) removeRecord() error {
	if err := os.Remove(filepath.Join(svc.folder, recordFile)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// recordedPathsBelow returns the instances below a path that have a record, children before their parents.
func (s *Supervisor) recordedPathsBelow(parent string) (paths []string) {
	dir := filepath.Join(s.options.Dir, "services")
	entries, _ := os.ReadDir(dir) // it is missing before the first service
	for _, e := range entries {
		if r, ok := readRecord(filepath.Join(dir, e.Name())); ok && strings.HasPrefix(r.Path, parent+"/") {
			paths = append(paths, r.Path)
		}
	}

	slices.Sort(paths)
	slices.Reverse(paths)
	return paths
}

// loadService restores a service from its record, and begins to watch its process and to send its output. It returns
// nil if there is no record, or if the machine has rebooted. In the second case it removes the record.
func (s *Supervisor) loadService(path string, spec commandSpec) *service {
	svc := newService(s, path, spec)
	var ok bool
	svc.record, ok = readRecord(svc.folder)
	if !ok {
		return nil
	}

	if svc.record.Boot != s.options.Boot && !svc.record.Process.Alive() {
		_ = svc.removeRecord() // the next call tries again
		return nil
	}

	if detached := s.claimDetached(svc.record.Process); detached != nil {
		detached.continueAs(svc)
		return detached
	}

	svc.daemon = process.Watch(svc.record.Process)

	if svc.record.StopSignal != "" {
		svc.limitEvents = cgroup.Own()
		svc.pumpPipes()
	}

	svc.startTail()
	return svc
}

// startAndWatch starts the process of a service and watches it. reported is the state that the state machine assumes.
func (s *Supervisor) startAndWatch(
	ctx context.Context, spec commandSpec, reported agent.ServiceState,
) (*service, plugin.Result) {
	svc, r := s.startProcess(ctx, spec)
	if !r.Failed() {
		svc.reported = reported
		svc.web.hints = s.webHintsFor(svc.path)
		s.watch(svc)
	}
	return svc, r
}

// startProcess starts the process of a service or of a job, records it, and begins to send its output.
func (s *Supervisor) startProcess(ctx context.Context, spec commandSpec) (*service, plugin.Result) {
	c := spec.call

	if ctx.Err() != nil {
		return nil, plugin.Fail(plugin.WhyOver(ctx, time.Now()))
	}

	svc := newService(s, c.View.Path, spec)
	svc.record = record{
		Format:  1,
		Path:    svc.path,
		Boot:    s.options.Boot,
		Digest:  spec.digest,
		Grace:   recipeTimeout(c.Dir, lifecycle.Stop, stopTimeout),
		Began:   time.Now(),
		Foreign: spec.findForeignSockets(ctx, s.options.Address),
		Recipe:  c.Dir,
		Listen:  spec.listenVariables(),
	}

	output, err := createOutput(svc.folder, spec.RunAs)
	if err != nil {
		return nil, plugin.ResultOf(i18n.Errorf("create the file for the output of the service: %w", err))
	}
	defer output.Close()

	store := func(id process.ID) error {
		svc.record.Process = id
		return svc.record.write(svc.folder)
	}

	if spec.image != nil {
		svc.record.StopSignal = cmp.Or(spec.image.StopSignal, "SIGTERM")
		svc.limitEvents = cgroup.Own()
		svc.daemon, err = svc.spawnImage(store)
	} else {
		svc.daemon, err = process.Spawn(spec.Command, output, s.options.Mark, store)
	}

	if err != nil {
		svc.closeOutput(false)
		return nil, spec.locateFailure(plugin.ResultOf(err))
	}

	svc.startTail()

	if err := svc.runPostStart(ctx); err != nil {
		svc.release()
		return nil, plugin.ResultOf(errors.Join(err, svc.removeRecord()))
	}

	return svc, plugin.Result{}
}

// startTail begins to send the output of the service as events.
func (svc *service) startTail() {
	out := agent.ServiceOutput{Path: svc.path, Run: rand.Text()}
	svc.tail = newTail(svc.folder, svc.spec.call.Secrets, svc.options.Online, func(text string, truncated bool) {
		out.Offset += int64(len(out.Text))
		out.Text = text
		out.Truncated = truncated
		svc.options.Post(out)
	})
}

package docker

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"strings"
	"time"

	"github.com/moby/moby/api/pkg/stdcopy"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

// Inspection contains details of a machine.
type Inspection struct {
	Image string
	// Built is the time when the image was created. It is zero if that is not known.
	Built time.Time
	// Memory is the used memory in bytes, without caches that can be freed.
	Memory int64
	// Ports maps each published port of the machine to its host:port.
	Ports map[int]string
}

// Inspect returns details of a machine.
func (h *Handler) Inspect(ctx context.Context, s target.Spec) (Inspection, error) {
	with, _ := h.read(s.Properties) // only the endpoint is needed
	e, err := h.engine(ctx, with.endpoint)
	if err != nil {
		return Inspection{}, failure("inspect the machine", s, err)
	}

	there, err := e.machine(ctx, s.Key)
	if err != nil {
		return Inspection{}, failure("inspect the machine", s, err)
	}

	seen := Inspection{Image: there.Config.Image, Ports: map[int]string{}}
	if there.NetworkSettings != nil {
		for port, bound := range there.NetworkSettings.Ports {
			if len(bound) > 0 {
				inner := programPort(there.Config.Labels, port.Num())
				seen.Ports[int(inner)] = net.JoinHostPort(reachable(bound[0].HostIP.String()), bound[0].HostPort)
			}
		}
	}

	seen.Built = e.created(ctx, there.Image)
	seen.Memory, err = e.memory(ctx, there.ID)
	return seen, failure("inspect the machine", s, err)
}

// imageBuildTime returns when an image was built, or the zero time if that is not known. Reproducible builds, such as
// the builds of pack, have 1970 or 1980 in place of the real time.
func (e *Engine) created(ctx context.Context, image string) time.Time {
	found, _ := e.api.ImageInspect(ctx, image) // the image may have been deleted
	if at, _ := time.Parse(time.RFC3339, found.Created); at.Year() > 1980 {
		return at
	}
	return time.Time{}
}

// reachable returns the address under which a program on this host reaches a published port.
func reachable(ip string) string {
	switch ip {
	case "0.0.0.0", "::", "invalid IP":
		return "127.0.0.1"
	}
	return ip
}

// memoryUsage returns the bytes of memory that a container uses, without caches that can be freed.
func (e *Engine) memory(ctx context.Context, id string) (int64, error) {
	got, err := e.api.ContainerStats(ctx, id, client.ContainerStatsOptions{})
	if err != nil {
		return 0, err
	}
	defer got.Body.Close()

	var stats container.StatsResponse
	if err := json.NewDecoder(got.Body).Decode(&stats); err != nil {
		return 0, i18n.Errorf("read the memory statistics of the engine: %w", err)
	}

	used := stats.MemoryStats.Usage
	spare := stats.MemoryStats.Stats["inactive_file"]
	return int64(used - min(spare, used)), nil
}

// LogLine is a line of an agent's output.
type LogLine struct {
	Time time.Time
	Text string
}

// FollowLog passes the lines that an agent prints after since to onLine, for as long as the machine runs. If since is
// zero, it starts with the last lines of the log.
func (h *Handler) FollowLog(ctx context.Context, s target.Spec, since time.Time, take func(LogLine)) error {
	with, _ := h.read(s.Properties) // only the endpoint is needed
	e, err := h.engine(ctx, with.endpoint)
	if err != nil {
		return failure("read the log of the machine", s, err)
	}

	o := client.ContainerLogsOptions{ShowStdout: true, ShowStderr: true, Timestamps: true, Follow: true, Tail: "200"}
	if !since.IsZero() {
		after := since.Add(1)
		o.Since = fmt.Sprintf("%d.%09d", after.Unix(), after.Nanosecond())
		o.Tail = "all"
	}

	logs, err := e.api.ContainerLogs(ctx, s.Key.Name(nameLimit), o)
	if err != nil {
		return failure("read the log of the machine", s, err)
	}
	defer logs.Close()

	return failure("read the log of the machine", s, ReadLog(logs, take))
}

// ReadLog passes each line of a log to onLine. The log must have been requested with timestamps.
func ReadLog(logs io.Reader, take func(LogLine)) (err error) {
	text, all := io.Pipe()
	go func() {
		_, err := stdcopy.StdCopy(all, all, logs)
		_ = all.CloseWithError(err) // it always returns nil
	}()
	defer text.Close()

	lines := bufio.NewScanner(text)
	lines.Buffer(nil, 1<<20)
	for lines.Scan() {
		var said LogLine
		stamp, words, _ := strings.Cut(lines.Text(), " ")
		said.Time, err = time.Parse(time.RFC3339Nano, stamp)
		if err != nil {
			said.Time = time.Now()
		}

		said.Text = words
		take(said)
	}

	return lines.Err()
}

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
	"github.com/roboconf/workbench/runtime/plugin/program"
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
func (h *Handler) Inspect(ctx context.Context, spec target.Spec) (Inspection, error) {
	cfg, _ := h.parseSettings(spec.Properties) // only the endpoint is needed
	e, err := h.engineAt(ctx, cfg.endpoint)
	if err != nil {
		return Inspection{}, toTargetError("inspect the machine", spec, err)
	}

	machine, err := e.inspectMachine(ctx, spec.Key)
	if err != nil {
		return Inspection{}, toTargetError("inspect the machine", spec, err)
	}

	details := Inspection{Image: machine.Config.Image, Ports: map[int]string{}}
	if machine.NetworkSettings != nil {
		for port, bound := range machine.NetworkSettings.Ports {
			if len(bound) > 0 {
				inner := programPort(machine.Config.Labels, port.Num())
				details.Ports[int(inner)] = net.JoinHostPort(reachableHost(bound[0].HostIP.String()), bound[0].HostPort)
			}
		}
	}

	details.Built = e.imageBuildTime(ctx, machine.Image)
	details.Memory, err = e.memoryUsage(ctx, machine.ID)
	return details, toTargetError("inspect the machine", spec, err)
}

// imageBuildTime returns when an image was built, or the zero time if that is not known. Reproducible builds, such as
// the builds of pack, have 1970 or 1980 in place of the real time.
func (e *Engine) imageBuildTime(ctx context.Context, image string) time.Time {
	found, _ := e.api.ImageInspect(ctx, image) // the image may have been deleted
	if at, _ := time.Parse(time.RFC3339, found.Created); at.Year() > 1980 {
		return at
	}
	return time.Time{}
}

// reachableHost returns the address under which a program on this host reaches a published port.
func reachableHost(ip string) string {
	switch ip {
	case "0.0.0.0", "::", "invalid IP":
		return "127.0.0.1"
	}
	return ip
}

// memoryUsage returns the bytes of memory that a container uses, without caches that can be freed.
func (e *Engine) memoryUsage(ctx context.Context, id string) (int64, error) {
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
	reclaimable := stats.MemoryStats.Stats["inactive_file"]
	return int64(used - min(reclaimable, used)), nil
}

// LogLine is a line of an agent's output.
type LogLine struct {
	Time time.Time
	Text string
}

// FollowLog passes the lines that an agent prints after since to onLine, for as long as the machine runs. If since is
// zero, it starts with the last lines of the log.
func (h *Handler) FollowLog(ctx context.Context, spec target.Spec, since time.Time, onLine func(LogLine)) error {
	cfg, _ := h.parseSettings(spec.Properties) // only the endpoint is needed
	e, err := h.engineAt(ctx, cfg.endpoint)
	if err != nil {
		return toTargetError("read the log of the machine", spec, err)
	}

	o := client.ContainerLogsOptions{ShowStdout: true, ShowStderr: true, Timestamps: true, Follow: true, Tail: "200"}
	if !since.IsZero() {
		after := since.Add(1)
		o.Since = fmt.Sprintf("%d.%09d", after.Unix(), after.Nanosecond())
		o.Tail = "all"
	}

	// The standard output of a machine that runs an image is that of its program.
	if machine, err := e.inspectMachine(ctx, spec.Key); err == nil {
		o.ShowStdout = machine.containerVariable(program.OutputVariable) == ""
	}

	logs, err := e.api.ContainerLogs(ctx, spec.Key.Name(maxNameLength), o)
	if err != nil {
		return toTargetError("read the log of the machine", spec, err)
	}
	defer logs.Close()

	return toTargetError("read the log of the machine", spec, ReadLog(logs, onLine))
}

// ReadLog passes each line of a log to onLine. The log must have been requested with timestamps.
func ReadLog(logs io.Reader, onLine func(LogLine)) (err error) {
	reader, writer := io.Pipe()
	go func() {
		_, err := stdcopy.StdCopy(writer, writer, logs)
		_ = writer.CloseWithError(err) // it always returns nil
	}()
	defer reader.Close()

	lines := bufio.NewScanner(reader)
	lines.Buffer(nil, 1<<20)
	for lines.Scan() {
		var line LogLine
		stamp, message, _ := strings.Cut(lines.Text(), " ")
		line.Time, err = time.Parse(time.RFC3339Nano, stamp)
		if err != nil {
			line.Time = time.Now()
		}

		line.Text = message
		onLine(line)
	}

	return lines.Err()
}

package agentd

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"sort"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/runtime/plugin"
	"github.com/roboconf/workbench/runtime/plugin/files"
	"github.com/roboconf/workbench/runtime/plugin/logfile"
	"github.com/roboconf/workbench/runtime/plugin/process"
)

// checkFiles reports which files are missing (MS-65).
func (h *effectHandler) checkFiles(e agent.CheckFiles) {
	answer := agent.FilesChecked{ID: e.ID}
	if err := files.Check(e.Files, h.cfg.MaxRecipeBytes); err != nil {
		answer.Error = i18n.FromError(err)
	} else {
		answer.Missing = h.blobs.Missing(e.Files)
	}
	h.loop.Post(answer)
}

// storeChunk adds a chunk of a file to the store. It ignores a chunk that follows a gap, because that chunk belongs to
// an interrupted transfer, and the next transfer sends the whole file.
func (h *effectHandler) storeChunk(e agent.StoreChunk) {
	complete, err := h.blobs.Put(e.Chunk)
	if errors.Is(err, files.ErrGap) {
		h.cfg.Log.Debug("ignored a piece of a file after a gap", "sha256", e.Chunk.SHA256)
		return
	}

	answer := agent.ChunkStored{SHA256: e.Chunk.SHA256, Complete: complete}
	if err != nil {
		answer.Error = i18n.FromError(err)
	}

	h.loop.Post(answer)
}

// writeProbes replaces the probe files in the directory of an instance, and writes other files into it.
func (h *effectHandler) writeProbes(e agent.WriteProbes) {
	answer := agent.Written{ID: e.ID}

	dir := files.Dir(h.cfg.Dir, e.Place.Installer, e.Place.Path)
	err := files.Add(dir, e.Files, h.cfg.MaxRecipeBytes, h.blobs.Open)
	if err == nil {
		err = removeChecks(dir, e.Files)
	}

	// An account that does not exist yet gets the files later.
	if uid, gid, _ := process.Owner(e.User); err == nil && uid >= 0 {
		err = files.GivePrivate(dir, uid, gid)
	}

	if err != nil {
		answer.Error = i18n.FromError(err)
	}

	h.probes.add(func(context.Context) { h.probes.reloadChecks(e.Place.Path) })
	h.loop.Post(answer)
}

// scriptMark is part of the name of each target file that agents run.
const scriptMark = "agent.script."

// runScripts writes the files of a target into the directory of the machine, then runs its scripts in byte order. All
// scripts run even if one fails, and the first failure is reported.
func (h *effectHandler) runScripts(ctx context.Context, e agent.RunScripts) {
	answer := agent.Written{ID: e.ID}

	dir := files.Dir(h.cfg.Dir, plugin.Reserved, e.View.Path)
	if err := files.Add(dir, e.Files, h.cfg.MaxRecipeBytes, h.blobs.Open); err != nil {
		answer.Error = i18n.FromError(err)
		h.loop.Post(answer)
		return
	}

	var names []string
	for _, f := range e.Files {
		if strings.Contains(path.Base(f.Name), scriptMark) {
			names = append(names, f.Name)
		}
	}

	slices.Sort(names)
	for _, name := range names {
		r := h.runTargetScript(ctx, e.View, filepath.Join(dir, filepath.FromSlash(name)))
		if r.Failed() && answer.Error == "" {
			answer.ExitCode = r.ExitCode
			answer.Error = i18n.Textf("%s: %s", name, r.Reason())
		}
	}

	if ctx.Err() == nil { // Otherwise the next process reports that the scripts were interrupted.
		h.loop.Post(answer)
	}
}

// runTargetScript runs one script of a target in the script's folder, with only the agent's environment.
func (h *effectHandler) runTargetScript(ctx context.Context, view agent.View, file string) plugin.Result {
	ctx, cancel := context.WithTimeout(ctx, h.cfg.Timeout)
	defer cancel()

	if err := os.Chmod(file, 0o700); err != nil {
		return plugin.ResultOf(err)
	}

	log := &lazyLog{folder: logfile.Folder{Path: h.cfg.pathOf("logs")}, view: view, op: lifecycle.Initialize}
	r := process.Run(ctx, process.Command{
		Path:    file,
		Dir:     filepath.Dir(file),
		Env:     h.cfg.Environ,
		Log:     log.writeLine,
		Secrets: h.cfg.Secrets,
		Group:   h.cfg.processGroupFile(),
	})

	if err := log.close(r); err != nil {
		h.cfg.Log.Warn("save the output of a script", "error", err)
	}

	if r.Failed() {
		h.cfg.Log.Warn("a script of the target failed", "script", file, "exitCode", r.ExitCode, "error", r.Error)
	}

	return r
}

// setLevel changes the log level.
func (h *effectHandler) setLevel(e agent.SetLogLevel) {
	level, err := Level(e.Level)
	if err != nil || h.cfg.Level == nil {
		h.cfg.Log.Warn("the log level cannot be changed", "requested", e.Level)
		return
	}

	h.cfg.Level.Set(level)
	h.cfg.Log.Info("log level changed", "level", e.Level)
}

// These are the default and maximum total size of gathered logs and the size of one chunk, in bytes.
const (
	defaultLogBytes = 8 << 20
	maxLogBytes     = 64 << 20
	logChunkBytes   = 256 << 10
)

// gatherLogs sends the newest logs that fit into the requested size, beginning with the agent's own logs.
func (h *effectHandler) gatherLogs(e agent.GatherLogs) {
	limit := min(e.MaxBytes, maxLogBytes)
	if limit <= 0 {
		limit = defaultLogBytes
	}

	for _, f := range h.listLogFiles(e) {
		if f.size > limit {
			continue
		}

		data, err := os.ReadFile(h.cfg.pathOf(f.name))
		if err != nil {
			h.cfg.Log.Warn("gather logs", "error", err)
			continue
		}

		if int64(len(data)) > f.size {
			data = data[:f.size] // The file has grown since it was listed.
		}

		limit -= int64(len(data))
		// A service writes its own log file, so secrets are masked here.
		data = []byte(process.Mask(string(data), h.textsToMask()))
		for at := 0; at == 0 || at < len(data); at += logChunkBytes {
			h.loop.Post(agent.LogPart{For: e.For, Part: message.LogsChunk{
				Request: e.For.ID,
				File:    filepath.ToSlash(f.name),
				Offset:  int64(at),
				Total:   int64(len(data)),
				Data:    data[at:min(at+logChunkBytes, len(data))],
			}})
		}
	}
}

// logFile is a log file in the folder of the agent.
type logFile struct {
	name    string
	size    int64
	modTime int64
}

// listLogFiles lists the agent's log files, then the log files of recipes and of services. Each group is sorted newest
// first.
func (h *effectHandler) listLogFiles(e agent.GatherLogs) (list []logFile) {
	root := os.DirFS(h.cfg.Dir)
	for _, pattern := range []string{"agent.log*", "logs/*/*.log", "services/*/*.log"} {
		names, err := fs.Glob(root, pattern)
		if err != nil {
			h.cfg.Log.Warn("gather logs", "error", fmt.Errorf("list %s: %w", pattern, err))
		}

		from := len(list)

		for _, name := range names {
			info, err := os.Stat(h.cfg.pathOf(name))
			if err == nil && info.Mode().IsRegular() && !info.ModTime().Before(e.Since) {
				list = append(list, logFile{name: name, size: info.Size(), modTime: info.ModTime().UnixNano()})
			}
		}

		added := list[from:]
		sort.SliceStable(added, func(i, j int) bool { return added[i].modTime > added[j].modTime })
	}

	return list
}

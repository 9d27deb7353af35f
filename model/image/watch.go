package image

import (
	"path"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
)

// These keys say what happens in a lab when a file is saved, like develop.watch of Compose. Each is followed by the
// name of a rule.
const (
	KeyWatch        = "watch." // see ParseWatch
	KeyWatchInclude = "watch-include."
	KeyWatchIgnore  = "watch-ignore."
	KeyWatchExec    = "watch-exec."
)

// KeyWatchSetup allows saving a file to restart a program, although the restart runs its start script again.
const KeyWatchSetup = "watch-setup"

// WatchAction is an action of the Compose Develop Specification, or WatchNothing.
type WatchAction string

// The actions.
const (
	WatchSync        WatchAction = "sync"
	WatchSyncRestart WatchAction = "sync+restart"
	WatchSyncExec    WatchAction = "sync+exec"
	WatchRestart     WatchAction = "restart"
	WatchRebuild     WatchAction = "rebuild"
	WatchNothing     WatchAction = "ignore"
)

// Copies reports whether the action copies files into the container, and therefore needs a target.
func (a WatchAction) Copies() bool {
	return a == WatchSync || a == WatchSyncRestart || a == WatchSyncExec
}

// Watch is a value of KeyWatch.
type Watch struct {
	Action WatchAction
	// Path is a path on this host.
	Path string
	// Target is a path in the container, relative to the folder of the program. It is "" unless the action copies
	// files.
	Target string
}

// ParseWatch reads "ACTION PATH", or "ACTION PATH:TARGET" for an action that copies.
func ParseWatch(value string) (Watch, error) {
	action, rest, _ := strings.Cut(strings.TrimSpace(value), " ")
	w := Watch{Action: WatchAction(action), Path: strings.TrimSpace(rest)}
	switch at := strings.LastIndex(w.Path, ":"); {
	case w.Action.Copies() && (at < 1 || at == len(w.Path)-1):
		return Watch{}, i18n.Errorf("needs PATH:TARGET after its action, such as ./src:/app/src")
	case w.Action.Copies():
		w.Target = path.Clean(w.Path[at+1:])
		w.Path = w.Path[:at]
	case w.Action != WatchRestart && w.Action != WatchRebuild && w.Action != WatchNothing:
		return Watch{}, i18n.Errorf("must begin with sync, sync+restart, sync+exec, restart, rebuild or ignore")
	case w.Path == "":
		return Watch{}, i18n.Errorf("needs a path after its action")
	}

	return w, nil
}

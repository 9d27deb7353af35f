package image

import (
	"path"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
)

// The keys that say what a save does in a lab, as develop.watch of Compose. Each is followed by the name of a rule.
const (
	KeyWatch        = "watch." // see ParseWatch
	KeyWatchInclude = "watch-include."
	KeyWatchIgnore  = "watch-ignore."
	KeyWatchExec    = "watch-exec."
)

// KeyWatchSetup lets a save restart a program although that runs its start script again.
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

// Copies reports whether the action needs a target.
func (a WatchAction) Copies() bool {
	return a == WatchSync || a == WatchSyncRestart || a == WatchSyncExec
}

// Watch is a value of KeyWatch.
type Watch struct {
	Action WatchAction
	Path   string // on this host
	Target string // in the container, from the folder of the program; "" unless the action copies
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

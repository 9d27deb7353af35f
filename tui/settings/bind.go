package settings

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
)

// KeyBinding is a setting that assigns a key to an action.
type KeyBinding struct {
	Line   int
	ID     string
	Key    string // in the terminal's notation; "" removes the key
	Leader bool   // the key follows the leader key
}

// Action is the part of an action that matters for its keys.
type Action struct {
	ID, Key string // the default key, "" for none
	// Place is the pane in which the action is available, or "" if it is available everywhere.
	Place string
	// Leader is the default key after the leader key.
	Leader string
	// Typing reports that the user types text in that pane, so a letter cannot be a key.
	Typing bool
}

// Keys holds the keys that the user's settings have changed.
type Keys struct {
	direct, leader map[string]string
}

// Any reports whether a key was changed.
func (k Keys) Any() bool { return len(k.direct)+len(k.leader) > 0 }

// Of returns the key of the action id, or defaultKey if the user has not changed it.
func (k Keys) Of(id, defaultKey string) string {
	if own, ok := k.direct[id]; ok {
		return own
	}
	return defaultKey
}

// After returns the key that triggers the action id after the leader key, or defaultKey if the user has not changed it.
func (k Keys) After(id, defaultKey string) string {
	if own, ok := k.leader[id]; ok {
		return own
	}
	return defaultKey
}

// Bind assigns the keys of the settings to actions. It ignores and reports a setting if its action does not exist, if
// terminals do not send the key, or if another action already has this key in the same pane. If two settings use the
// same key, the first wins.
func Bind(actions []Action, requests []KeyBinding) (Keys, []Problem) {
	k := Keys{map[string]string{}, map[string]string{}}
	var problems []Problem
	for _, binding := range requests {
		if text := checkBinding(actions, binding); text != "" {
			problems = append(problems, Problem{binding.Line, text})
			continue
		}

		if of := k.mapFor(binding); of != nil {
			of[binding.ID] = binding.Key
		}
	}

	for k.Any() {
		binding, text := k.findConflict(actions, requests)
		if text == "" {
			break
		}
		delete(k.mapFor(binding), binding.ID)
		problems = append(problems, Problem{binding.Line, text})
	}

	slices.SortStableFunc(problems, func(a, b Problem) int { return a.Line - b.Line })
	return k, problems
}

// mapFor returns the map of leader keys or of direct keys, depending on the binding.
func (k Keys) mapFor(binding KeyBinding) map[string]string {
	if binding.Leader {
		return k.leader
	}
	return k.direct
}

// checkBinding returns the reason why a binding is invalid regardless of the other bindings, or "" if it is valid.
func checkBinding(actions []Action, binding KeyBinding) i18n.Text {
	i := slices.IndexFunc(actions, func(a Action) bool { return a.ID == binding.ID })
	if i < 0 {
		ids := make([]string, len(actions))
		for i, a := range actions {
			ids[i] = a.ID
		}
		return withSuggestion(i18n.Textf("unknown action %q", binding.ID), binding.ID, ids)
	}

	switch a := actions[i]; {
	case binding.Key == "":
		return ""
	case UnusableKeyReason(binding.Key) != "":
		return i18n.Textf("%s cannot be the key of %s: %s", binding.Key, binding.ID, UnusableKeyReason(binding.Key))
	case binding.Key == "esc":
		return i18n.Textf("esc always goes back: it cannot be the key of %s", binding.ID)
	case !binding.Leader && a.Typing && len([]rune(binding.Key)) == 1:
		return i18n.Textf("%s cannot be the key of %s: it types text", binding.Key, binding.ID)
	}

	return ""
}

// findConflict finds two actions with the same key in one pane. It returns the later of their settings, which must be
// ignored, and the message for the user. The message is "" if there is no conflict.
func (k Keys) findConflict(actions []Action, requests []KeyBinding) (KeyBinding, i18n.Text) {
	for i, a := range actions {
		for _, b := range actions[:i] {
			for _, leader := range []bool{false, true} {
				if !k.haveSameKey(a, b, leader) {
					continue
				}

				if binding, ok := k.lastBindingFor(requests, leader, a.ID, b.ID); ok {
					other := a.ID
					if other == binding.ID {
						other = b.ID
					}
					return binding,
						i18n.Textf("%s cannot be the key of %s: it is already the key of %s; change that one first",
							binding.Key, binding.ID, other)
				}
			}
		}
	}

	return KeyBinding{}, ""
}

// haveSameKey reports whether two actions have the same key in the same pane.
func (k Keys) haveSameKey(a, b Action, leader bool) bool {
	if leader {
		key := k.After(a.ID, a.Leader)
		return key != "" && key == k.After(b.ID, b.Leader)
	}
	key := k.Of(a.ID, a.Key)
	return key != "" && key == k.Of(b.ID, b.Key) && (a.Place == b.Place || a.Place == "" || b.Place == "")
}

// lastBindingFor returns the last binding that is in effect for one of the given actions, and whether there is one.
func (k Keys) lastBindingFor(requests []KeyBinding, leader bool, ids ...string) (KeyBinding, bool) {
	for _, binding := range slices.Backward(requests) {
		if key, counts := k.mapFor(binding)[binding.ID]; counts && key == binding.Key &&
			binding.Leader == leader && slices.Contains(ids, binding.ID) {
			return binding, true
		}
	}
	return KeyBinding{}, false
}

// Renamed replaces the default keys in a sentence by the user's keys, so that "F5 runs it" becomes "F3 runs it". name
// formats a key.
func (k Keys) Renamed(text string, actions []Action, name func(string) string) string {
	if len(k.direct) == 0 {
		return text
	}

	other := map[string]string{}
	for _, a := range actions {
		if own, moved := k.direct[a.ID]; moved && a.Place == "" && a.Key != "" && own != "" {
			other[name(a.Key)] = name(own)
		}
	}

	words := strings.Split(text, " ")
	for i, w := range words {
		bare := strings.TrimRight(w, ",;:.")
		if now, moved := other[bare]; moved {
			words[i] = now + w[len(bare):]
		}
	}

	return strings.Join(words, " ")
}

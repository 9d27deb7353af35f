package settings

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
)

// ReadKey converts a key from the user's notation to the terminal's: "^P" and "Ctrl+P" are "ctrl+p", "F5" is "f5",
// "none" is "".
func ReadKey(written string) string {
	key := written
	if rest, ok := strings.CutPrefix(key, "^"); ok && rest != "" {
		key = "ctrl+" + rest
	}

	if len([]rune(key)) == 1 {
		return key // "S" and "s" are different keys
	}

	key = strings.ToLower(key)
	for long, short := range map[string]string{
		"escape":   "esc",
		"return":   "enter",
		"pageup":   "pgup",
		"pagedown": "pgdown",
		"del":      "delete",
	} {
		if rest, ok := strings.CutSuffix(key, long); ok && (rest == "" || strings.HasSuffix(rest, "+")) {
			key = rest + short
		}
	}

	if key == "none" {
		return ""
	}

	if rest, ok := strings.CutPrefix(key, "shift+"); ok && len([]rune(rest)) == 1 {
		return strings.ToUpper(rest)
	}

	return key
}

// namedKeys are the named keys that every terminal sends. Terminals also send navigationKeys with Shift and Ctrl.
var (
	namedKeys = []string{
		"enter", "tab", "space", "backspace", "delete", "insert", "left",
		"right", "up", "down", "home", "end", "pgup", "pgdown", "esc",
	}
	navigationKeys = []string{"left", "right", "up", "down", "home", "end", "pgup", "pgdown", "delete"}
)

// UnusableKeyReason returns the reason why terminals or desktops do not forward a key, or "" if they forward it.
func UnusableKeyReason(key string) i18n.Text {
	switch {
	case key == "":
		return "it is not a key"
	case strings.Contains(key, "alt+") || strings.Contains(key, "meta+") || strings.Contains(key, "super+"):
		return "many terminals use Alt themselves"
	case strings.Contains(key, "ctrl+shift+") || strings.Contains(key, "shift+ctrl+"):
		return "terminals cannot tell Ctrl+Shift from Ctrl"
	case len([]rune(key)) == 1 || slices.Contains(namedKeys, key) || key == "shift+tab":
		return ""
	}

	rest, ctrl := strings.CutPrefix(key, "ctrl+")
	rest, shift := strings.CutPrefix(rest, "shift+")
	switch {
	case !ctrl && strings.HasPrefix(rest, "f") && len(rest) > 1:
		return unsentFunction(rest[1:])
	case (ctrl || shift) && slices.Contains(navigationKeys, rest):
		return ""
	case ctrl:
		return unsentControl(rest)
	}

	return "no terminal sends it"
}

// unsentFunction is Unsent for a function key.
func unsentFunction(n string) i18n.Text {
	switch n {
	case "1", "2", "3", "4", "5", "6", "7", "8", "9", "12":
		return ""
	case "10", "11":
		return "desktops use F10 and F11 for menus and full screen"
	}
	return "no terminal sends it"
}

// unsentControl is Unsent for a key with Ctrl.
func unsentControl(rest string) i18n.Text {
	switch rest {
	case "i":
		return "terminals send the same for Tab"
	case "m", "j":
		return "terminals send the same for Enter"
	case "h":
		return "terminals send the same for Backspace"
	case "[":
		return "terminals send the same for Esc"
	case "space", "/", "\\", "]", "_", "^", "@":
		return ""
	}

	if len(rest) == 1 && rest[0] >= 'a' && rest[0] <= 'z' {
		return ""
	}

	return "terminals do not send it with Ctrl"
}

package theme

import (
	"strconv"
	"strings"
)

// Choose returns the theme for a terminal. env reads environment variables; dark reports whether the terminal has a
// dark background.
//
// NO_COLOR disables colours. TERM=dumb, TERM=linux, a locale that is not UTF-8 and RUNEWIDTH_EASTASIAN=1 disable
// characters outside of ASCII. Users set the last one if their terminal draws ambiguous characters, such as lines,
// two cells wide. Curly underlines are only used in terminals that are known to support them, because others print
// garbage.
func Choose(env func(string) string, dark bool) *Theme {
	t := Dark()
	switch {
	case env("NO_COLOR") != "" || env("TERM") == "dumb":
		t = Plain()
	case !dark:
		t = Light()
	}

	if requiresASCII(env) {
		if t.name == "plain" {
			return ASCII()
		}
		t = t.WithGlyphs(Basic())
	}

	return t.WithCurly(supportsCurlyUnderlines(env))
}

// requiresASCII reports whether the environment variables call for ASCII glyphs. This holds for a dumb, Linux or VT
// terminal, for East Asian character widths, and for the locales C, POSIX and ISO 8859.
func requiresASCII(env func(string) string) bool {
	if term := env("TERM"); term == "dumb" || term == "linux" || strings.HasPrefix(term, "vt") {
		return true
	}

	if env("RUNEWIDTH_EASTASIAN") == "1" {
		return true
	}

	for _, name := range []string{"LC_ALL", "LC_CTYPE", "LANG"} {
		if v := strings.ToLower(env(name)); v != "" {
			return !strings.Contains(v, "utf-8") && !strings.Contains(v, "utf8") &&
				(v == "c" || v == "posix" || strings.Contains(v, "8859"))
		}
	}

	return false
}

// supportsCurlyUnderlines reports whether a terminal can draw curly underlines.
func supportsCurlyUnderlines(env func(string) string) bool {
	if env("TERM_PROGRAM") == "Apple_Terminal" {
		return false
	}

	for _, known := range []string{"xterm-kitty", "alacritty", "foot", "wezterm", "xterm-ghostty", "contour", "tmux"} {
		if strings.HasPrefix(env("TERM"), known) {
			return true
		}
	}

	switch env("TERM_PROGRAM") {
	case "WezTerm", "ghostty", "iTerm.app", "vscode", "kitty", "tmux":
		return true
	}

	vte, err := strconv.Atoi(env("VTE_VERSION"))
	return err == nil && vte >= 5200
}

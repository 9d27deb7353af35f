package cli

import (
	"cmp"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/diag"
)

// languageFlag is the value of --lang. If it is "", the environment variables determine the language.
type languageFlag string

// languages are the supported languages by their code.
var languages = map[languageFlag]diag.Language{"en": diag.English, "fr": diag.French}

// String returns the language code.
func (t *languageFlag) String() string { return string(*t) }

// Type returns the accepted values, as the help shows them.
func (t *languageFlag) Type() string { return "en|fr" }

// Set stores a language code, and rejects unsupported languages.
func (t *languageFlag) Set(word string) error {
	if _, known := languages[languageFlag(word)]; !known {
		return i18n.Errorf("unknown language %q: use one of en, fr", word)
	}
	*t = languageFlag(word)
	return nil
}

// Language returns the language of messages.
func (s Streams) Language() diag.Language {
	if s.lang == nil {
		return diag.English
	}
	if *s.lang != "" {
		return languages[*s.lang]
	}

	return languageFromEnv(os.Getenv)
}

// languageFromEnv returns the language that the environment variables select, in the order defined by POSIX. As in GNU
// gettext, the first supported language of the list LANGUAGE wins, unless the locale is C.
func languageFromEnv(env func(string) string) diag.Language {
	locale := cmp.Or(env("LC_ALL"), env("LC_MESSAGES"), env("LANG"))
	if locale == "C" || locale == "POSIX" {
		return diag.English
	}

	for name := range strings.SplitSeq(env("LANGUAGE"), ":") {
		if lang, known := languages[languageFlag(name[:strings.IndexAny(name+"_", "_.@-")])]; known {
			return lang
		}
	}

	return diag.ParseLanguage(locale)
}

// FindLanguage sets the language from --lang before the other flags are parsed, because their parser stops at the first
// error.
func (s Streams) FindLanguage(args []string) {
	for i := 0; s.lang != nil && i < len(args) && args[i] != "--"; i++ {
		if word, ok := strings.CutPrefix(args[i], "--lang="); ok || (i > 0 && args[i-1] == "--lang") {
			_ = s.lang.Set(word) // the parser reports an unknown language
		}
	}
}

// AddLanguage adds the flag --lang to a command and its subcommands.
func AddLanguage(cmd *cobra.Command, s Streams) {
	to := cmp.Or(s.lang, new(languageFlag))
	cmd.PersistentFlags().Var(to, "lang",
		"language of messages and help (default: from LANGUAGE, LC_ALL, LC_MESSAGES, LANG)")
	CompleteWords(cmd, "lang", "en\tEnglish", "fr\tfrançais")
}

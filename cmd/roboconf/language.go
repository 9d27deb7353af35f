package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/editor/scaffold"
	"github.com/roboconf/workbench/model/diag"
)

// languageFlag is the value of --lang; "" uses the environment.
type languageFlag string

// languages are the supported languages by their code.
var languages = map[languageFlag]diag.Language{"en": diag.English, "fr": diag.French}

func (t *languageFlag) String() string { return string(*t) }

func (t *languageFlag) Type() string { return "en|fr" }

// Set rejects unsupported languages.
func (t *languageFlag) Set(word string) error {
	if _, known := languages[languageFlag(word)]; !known {
		return fmt.Errorf("unknown language %q: use one of en, fr", word)
	}
	*t = languageFlag(word)
	return nil
}

// language returns the language of messages.
func language(s streams) diag.Language {
	if s.lang != nil && *s.lang != "" {
		return languages[*s.lang]
	}
	return languageOf(os.Getenv)
}

// languageOf returns the language of the environment, in the order defined by POSIX.
func languageOf(env func(string) string) diag.Language {
	return diag.ParseLanguage(cmp.Or(env("LC_ALL"), env("LC_MESSAGES"), env("LANG")))
}

// addLanguage adds the flag --lang to a command and its subcommands.
func addLanguage(cmd *cobra.Command, to *languageFlag) {
	cmd.PersistentFlags().Var(to, "lang", "language of findings and explanations (default: from LC_ALL, LC_MESSAGES, LANG)")
	completeWords(cmd, "lang", "en\tEnglish", "fr\tfrançais")
}

// translate returns an error of creating dir in the language of the user, if it is a finding.
func translate(s streams, dir string, err error) error {
	if r := (scaffold.InvalidError{}); errors.As(err, &r) {
		return fmt.Errorf("create %s: %s", dir, r.Message(language(s)))
	}
	return err
}

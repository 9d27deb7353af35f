// Package recipe parses scripts, templates or manifests of recipes.
//
// It finds the environment variables that a file uses, and the meaning of their names.
package recipe

import (
	"iter"
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model/source"
)

// Language is the language of a recipe file.
type Language uint8

// The languages of recipes. Files of the language Other are not parsed.
const (
	Other Language = iota
	Shell
	Python
	Perl
	Ruby
	Template // Mustache, in a script
	Manifest // Puppet
	Config   // Mustache, in a file of ConfigTemplates
)

// LanguageOf returns the language by the first line of a script, else by the name of the file. A script without
// extension is a shell script.
func LanguageOf(name, text string) Language {
	ext := strings.ToLower(path.Ext(name))
	switch ext {
	case ".template", ".mustache", ".tpl":
		return Template
	case ".pp":
		return Manifest
	}

	if lang, told := interpreterLanguage(text); told {
		return lang
	}

	switch ext {
	case ".sh", ".bash", ".ksh", ".dash", "":
		return Shell
	case ".py":
		return Python
	case ".pl", ".pm":
		return Perl
	case ".rb":
		return Ruby
	}

	return Other
}

// interpreterLanguage returns the language that a line like "#!/usr/bin/env python3" selects. found is false if there
// is no such line.
func interpreterLanguage(text string) (lang Language, found bool) {
	line, isScript := strings.CutPrefix(text, "#!")
	if !isScript {
		return Other, false
	}

	line, _, _ = strings.Cut(line, "\n")
	for word := range strings.FieldsSeq(line) {
		base := path.Base(word)
		if base == "env" || strings.HasPrefix(base, "-") || strings.Contains(base, "=") {
			continue
		}

		switch strings.TrimRight(base, "0123456789.") {
		case "sh", "bash", "dash", "ksh", "mksh", "ash", "busybox", "zsh":
			return Shell, true
		case "python":
			return Python, true
		case "perl":
			return Perl, true
		case "ruby":
			return Ruby, true
		}

		return Other, true
	}

	return Other, false
}

// Use is an environment variable that a file uses.
type Use struct {
	// Name is the name without $ and braces. A "*" stands for an index that the script computes: Tomcat_*_ip.
	Name string
	Span source.Span
}

// Script is the result of parsing a recipe file.
type Script struct {
	// Uses are in the order of the text.
	Uses []Use
	// Sets are the variables that the file itself sets, sorted, without duplicates.
	Sets []string
	// Guessed means that the file could not be parsed, so its text was searched for names.
	Guessed bool
}

// Read parses a file. It returns a script for any text.
func Read(lang Language, text string) *Script {
	switch lang {
	case Shell:
		return readShell(text)
	case Template:
		return &Script{Uses: slices.Collect(scanDollarNames(text))}
	case Python, Perl, Ruby:
		return &Script{Uses: scanEnvironment(lang, text)}
	}

	return &Script{}
}

// Scan is a fast version of Read without a parser. It finds every name after a dollar sign, also in comments and quoted
// text, so some results may not be real uses.
func Scan(lang Language, text string) iter.Seq[Use] {
	if lang == Shell || lang == Template {
		return scanDollarNames(text)
	}
	return slices.Values(Read(lang, text).Uses)
}

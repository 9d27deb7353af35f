package ssh

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

var _ target.Proposer = (*Handler)(nil)

// Propose derives a target from the hosts that the user names. The choices are the aliases in ~/.ssh/config. It
// connects to no host.
func (h *Handler) Propose(_ context.Context, answers target.Answers) (target.Proposal, error) {
	list := strings.TrimSpace(answers[target.TopicHosts])
	user := strings.TrimSpace(answers[target.TopicUser])
	p := target.Proposal{Questions: []target.Question{
		{Topic: target.TopicHosts, Value: list, Choices: readHostAliases(expandHome(userConfig), 0)},
	}}

	hosts, err := targetkeys.ParseHosts(list)
	if err != nil {
		return p, i18n.Errorf("the list of hosts %w", err)
	}

	p.Questions = append(p.Questions, target.Question{Topic: target.TopicUser, Value: user, Optional: true})

	if _, err := targetkeys.ParseHost(user + "@host"); err != nil && user != "" {
		return p, i18n.Errorf("%q is not the name of an account", user)
	}

	if len(hosts) > 0 {
		p.Settings = append(p.Settings, target.Setting{Key: keyHosts, Value: list})
	}
	if user != "" {
		p.Settings = append(p.Settings, target.Setting{Key: keyUser, Value: user})
	}

	return p, nil
}

const (
	userConfig = "~/.ssh/config"
	// maxIncludes is the depth at which ssh gives up too.
	maxIncludes = 16
)

// readHostAliases returns the names after Host in an ssh configuration and in the files that it includes, except for
// patterns (ssh_config(5)). ssh has no option that lists them.
func readHostAliases(file string, depth int) (list []target.Choice) {
	text, err := os.ReadFile(file)
	if err != nil || depth > maxIncludes {
		return nil
	}

	var block []string // the names of the last Host

	add := func(c target.Choice) {
		if !slices.ContainsFunc(list, func(o target.Choice) bool { return o.Value == c.Value }) {
			list = append(list, c)
		}
	}

	for line := range strings.Lines(string(text)) {
		switch keyword, words := parseConfigLine(line); keyword {
		case "host":
			block = words
			for _, name := range words {
				if _, err := targetkeys.ParseHost(name); err == nil && !strings.ContainsAny(name, "*?!,") {
					add(target.Choice{Value: name})
				}
			}
		case "match":
			block = nil
		case "hostname":
			for i, c := range list {
				if slices.Contains(block, c.Value) {
					list[i].Detail = cmp.Or(c.Detail, strings.ReplaceAll(words[0], "%h", c.Value))
				}
			}
		case "include":
			for _, other := range includedFiles(words) {
				for _, c := range readHostAliases(other, depth+1) {
					add(c)
				}
			}
		}
	}

	return list
}

// parseConfigLine returns the keyword of a line in lower case, and its arguments. The keyword is "" if the line has
// none.
func parseConfigLine(line string) (keyword string, words []string) {
	line, _, _ = strings.Cut(line, "#")
	words = strings.FieldsFunc(line, func(r rune) bool { return r <= ' ' || r == '=' || r == '"' })
	if len(words) < 2 {
		return "", nil
	}

	return strings.ToLower(words[0]), words[1:]
}

// includedFiles returns the files that the patterns of an Include name.
func includedFiles(patterns []string) (files []string) {
	for _, pattern := range patterns {
		if !filepath.IsAbs(pattern) && !strings.HasPrefix(pattern, "~/") {
			pattern = "~/.ssh/" + pattern
		}
		found, _ := filepath.Glob(expandHome(pattern)) // a wrong pattern names none
		files = append(files, found...)
	}

	return files
}

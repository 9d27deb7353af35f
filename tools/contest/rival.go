package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// contestant is an interactive program to measure, with the keys that are typed into it.
type contestant struct {
	name       string
	executable string
	args       []string
	// home is the program's own folder for settings.
	home string
	dir  string // the working directory
	// readyText is a text that appears in the first useful frame.
	readyText string
	// setupKeys are typed once, before the reaction to keys is measured.
	setupKeys string
	// keys are typed in rotation. Each of them changes the screen.
	keys []string
}

// minGraphLines is the minimum length of the file that both editors open. commitCount is the length of the history that
// the Git client shows.
const (
	minGraphLines = 2000
	commitCount   = 200
)

// prepareContestants creates the files that the programs open and their home folders, and returns the programs.
func prepareContestants(ctx context.Context, dir, workbench, lazygit, micro string) ([]contestant, error) {
	project := filepath.Join(dir, "project")
	repository := filepath.Join(dir, "repository")

	if err := runCommand(ctx, dir, workbench, "new", "project"); err != nil {
		return nil, err
	}

	graph, err := writeLongGraph(project)
	if err != nil {
		return nil, err
	}

	if err := createRepository(ctx, repository); err != nil {
		return nil, err
	}

	const endKey = "\x1b[F"
	typing := []string{"x", "\x7f"} // These keys add a letter to a comment, then delete it.
	list := []contestant{
		{
			name:       "workbench",
			executable: workbench,
			args:       []string{project},
			readyText:  "first of many",
			setupKeys:  endKey,
			keys:       typing,
		},
		{
			name:       "lazygit",
			executable: lazygit,
			args:       []string{"--use-config-dir", filepath.Join(dir, "lazygit"), "--path", repository},
			readyText:  "change 199",
			keys:       []string{"4j", "k", "j"},
		},
		{
			name:       "micro",
			executable: micro,
			args:       []string{graph},
			readyText:  "first of many",
			setupKeys:  endKey,
			keys:       typing,
		},
	}

	for i := range list {
		list[i].home = filepath.Join(dir, list[i].name)
		list[i].dir = dir
		if err := os.MkdirAll(list[i].home, 0o755); err != nil {
			return nil, fmt.Errorf("make a home for %s: %w", list[i].name, err)
		}
	}

	// These settings disable lazygit's dialogs and network access.
	lazygitConfig := []byte("disableStartupPopups: true\nupdate:\n  method: never\ngit:\n  autoFetch: false\n")
	if err := os.WriteFile(filepath.Join(dir, "lazygit", "config.yml"), lazygitConfig, 0o600); err != nil {
		return nil, fmt.Errorf("set lazygit up: %w", err)
	}

	return list, nil
}

// writeLongGraph adds machine types to the graph of a project until it has minGraphLines lines, and writes an instance
// of each type. It returns the path of the graph file.
func writeLongGraph(project string) (string, error) {
	graphs, err := filepath.Glob(filepath.Join(project, "graph", "*.graph"))
	if err != nil || len(graphs) != 1 {
		return "", fmt.Errorf("find the graph of %s: there are %d: %w", project, len(graphs), err)
	}

	text, err := os.ReadFile(graphs[0])
	if err != nil {
		return "", fmt.Errorf("read the graph: %w", err)
	}

	var graph, instances bytes.Buffer
	graph.WriteString("# The first of many lines.\n")
	graph.Write(text)

	for n := 0; bytes.Count(graph.Bytes(), []byte("\n")) < minGraphLines; n++ {
		fmt.Fprintf(&graph, "\n# Machines of kind %d.\nKind%[1]d {\n\textends: VM;\n}\n", n)
		fmt.Fprintf(&instances, "instance of Kind%d {\n\tname: machine%[1]d;\n}\n\n", n)
	}

	err = errors.Join(os.WriteFile(graphs[0], graph.Bytes(), 0o600),
		os.WriteFile(filepath.Join(project, "instances", "model.instances"), instances.Bytes(), 0o600))
	if err != nil {
		return "", fmt.Errorf("write a long graph: %w", err)
	}

	return graphs[0], nil
}

// createRepository creates a Git repository with commitCount commits.
func createRepository(ctx context.Context, dir string) error {
	var b strings.Builder
	for n := range commitCount {
		text := fmt.Sprintf("line %d\n", n)
		fmt.Fprintf(&b, "commit refs/heads/main\ncommitter A <a@example.org> %d +0000\ndata %d\nchange %d\n",
			1700000000+n, len(fmt.Sprintf("change %d\n", n)), n)
		fmt.Fprintf(&b, "M 644 inline file%d\ndata %d\n%s\n", n%20, len(text), text)
	}

	if err := runCommand(ctx, filepath.Dir(dir), "git", "init", "-q", "-b", "main", dir); err != nil {
		return err
	}

	cmd := exec.CommandContext(ctx, "git", "fast-import", "--quiet")
	cmd.Dir = dir
	cmd.Stdin = strings.NewReader(b.String())

	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("make commits: %w: %s", err, out)
	}

	return runCommand(ctx, dir, "git", "reset", "-q", "--hard")
}

// runCommand runs a program in dir. If the program fails, the error includes its output.
func runCommand(ctx context.Context, dir, name string, args ...string) error {
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", cmd, err, out)
	}

	return nil
}

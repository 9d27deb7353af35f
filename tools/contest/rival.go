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

// programs are the files of the programs that are compared.
type programs struct {
	workbench, lazygit, micro, compose string
	// base is an earlier build of the workbench, or "".
	base string
}

// contestant is an interactive program to measure, with the keys that are typed into it.
type contestant struct {
	name       string
	executable string
	args       []string
	dir        string // the working directory
	// readyText is a text that appears in the first useful frame.
	readyText string
	// setupKeys are typed once, before the reaction to keys is measured.
	setupKeys []string
	// setupText is a text that is on the screen after setupKeys, if they have worked.
	setupText string
	// keys are typed in rotation. Each of them changes the screen.
	keys []string
}

// task is a kind of work, with the programs that do it. The first one is the workbench.
type task struct {
	title       string
	contestants []contestant
}

// minGraphLines is the minimum length of the file that both editors open. commitCount is the length of the history that
// the Git client shows.
const (
	minGraphLines = 2000
	commitCount   = 200
)

// These constants are the bytes that a terminal sends for a key.
const (
	upKey        = "\x1b[A"
	downKey      = "\x1b[B"
	endKey       = "\x1b[F"
	backspaceKey = "\x7f"
	leaderKey    = "\x0b" // Ctrl-K
)

// prepareBrowsing creates the sample lamp and a Git repository. It returns the task of opening them and moving the
// selection.
func prepareBrowsing(ctx context.Context, dir string, p programs) (task, error) {
	if err := runCommand(ctx, dir, p.workbench, "new", "lamp", "--from", "lamp"); err != nil {
		return task{}, err
	}

	repository := filepath.Join(dir, "repository")
	if err := createRepository(ctx, repository); err != nil {
		return task{}, err
	}

	// These settings disable lazygit's dialogs and network access.
	settings := filepath.Join(dir, "lazygit.yml")
	config := []byte("disableStartupPopups: true\nupdate:\n  method: never\ngit:\n  autoFetch: false\n")
	if err := os.WriteFile(settings, config, 0o600); err != nil {
		return task{}, fmt.Errorf("set lazygit up: %w", err)
	}

	list := p.workbenches(contestant{
		args:      []string{"lamp"},
		dir:       dir,
		readyText: "3306",                            // the port of the database, which only the diagram shows
		setupKeys: []string{leaderKey, "t", downKey}, // go to the diagram, and select a box
		keys:      []string{downKey, upKey},
	})

	lazygit := contestant{
		name:       "lazygit",
		executable: p.lazygit,
		args:       []string{"--use-config-file", settings, "--path", repository},
		dir:        dir,
		readyText:  "change 199",
		keys:       []string{"4j", "k", "j"},
	}

	return task{"Moving the selection", append(list, lazygit)}, nil
}

// prepareEditing creates an application with a long graph. It returns the task of opening it, and of adding a letter to
// a comment and deleting it.
func prepareEditing(ctx context.Context, dir string, p programs) (task, error) {
	const application = "longgraph"
	if err := runCommand(ctx, dir, p.workbench, "new", application); err != nil {
		return task{}, err
	}

	graph, err := writeLongGraph(filepath.Join(dir, application))
	if err != nil {
		return task{}, err
	}

	const editedComment = "first of many lines.Z"
	typing := []string{"x", backspaceKey}

	list := p.workbenches(contestant{
		args:      []string{application},
		dir:       dir,
		readyText: application,
		setupKeys: []string{leaderKey, "e", endKey, "Z"}, // go to the editor, and type there
		setupText: editedComment,
		keys:      typing,
	})

	micro := contestant{
		name:       "micro",
		executable: p.micro,
		args:       []string{graph},
		dir:        dir,
		readyText:  "first of many",
		setupKeys:  []string{endKey, "Z"},
		setupText:  editedComment,
		keys:       typing,
	}

	return task{"Typing", append(list, micro)}, nil
}

// workbenches returns c as a contestant for the workbench, and another one for the base if there is one.
func (p programs) workbenches(c contestant) []contestant {
	c.name = "workbench"
	c.executable = p.workbench
	if p.base == "" {
		return []contestant{c}
	}

	base := c
	base.name = "base"
	base.executable = p.base

	return []contestant{c, base}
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

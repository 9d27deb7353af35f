package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/testing/gen"
)

// componentCount is the number of components, and of Compose services, in the files that the programs validate.
const componentCount = 1000

// command is a command line that runs to completion without a terminal.
type command struct {
	title string
	args  []string
}

// versionCommands returns commands that only print a version, which measures the startup time. It omits go and docker
// if they are not installed.
func versionCommands(workbench, lazygit, micro string) []command {
	list := []command{
		{"`roboconf version`", []string{workbench, "version"}},
		{"`lazygit --version`", []string{lazygit, "--version"}},
		{"`micro -version`", []string{micro, "-version"}},
	}

	for _, args := range [][]string{{"go", "version"}, {"docker", "--version"}} {
		if _, err := exec.LookPath(args[0]); err == nil {
			list = append(list, command{"`" + strings.Join(args, " ") + "`", args})
		}
	}

	return list
}

// prepareCheckCommands writes a large application, and a Compose file with a service for each of its components. It
// returns the commands that validate them.
func prepareCheckCommands(dir, workbench, compose string) ([]command, error) {
	files := gen.WithRecipes(gen.Application(componentCount, componentCount*9/10))
	var services strings.Builder
	services.WriteString("services:\n")
	for n := range componentCount {
		fmt.Fprintf(&services,
			"  s%d:\n    image: debian\n    expose: [%d]\n    environment:\n      ROOT: /srv/%[1]d\n", n, 1024+n)
		if n%10 > 1 {
			fmt.Fprintf(&services, "    depends_on: [s%d]\n", n-1)
		}
	}

	files["compose.yaml"] = services.String()
	dir = filepath.Join(dir, "large")
	for name, text := range files {
		file := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			return nil, err
		}

		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			return nil, err
		}
	}

	return []command{
		{
			fmt.Sprintf("`roboconf check`, %d components with recipes", componentCount),
			[]string{workbench, "check", dir},
		},
		{
			fmt.Sprintf("the validator of compose-go, %d services", componentCount),
			[]string{compose, filepath.Join(dir, "compose.yaml")},
		},
	}, nil
}

// compareCommands runs the commands in turn for a number of rounds, and returns their median times as a Markdown table.
// The first command is roboconf, with which the others are compared.
func compareCommands(ctx context.Context, dir string, rounds int, list []command) (string, error) {
	took := make([][]time.Duration, len(list))
	for range rounds {
		for i, c := range list {
			startTime := time.Now()
			if err := runCommand(ctx, dir, c.args[0], c.args[1:]...); err != nil {
				return "", err
			}
			took[i] = append(took[i], time.Since(startTime))
		}
	}

	var b strings.Builder
	b.WriteString("| Command | Median | roboconf/it |\n| --- | --- | --- |\n")
	for i, c := range list {
		median := milliseconds(quantile(took[i], 0.5))
		fmt.Fprintf(&b, "| %s | %.0f ms | %s |\n",
			c.title, median, formatRatio(milliseconds(quantile(took[0], 0.5)), median))
	}

	return b.String(), nil
}

package main

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/catalogue"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/internal/testing/clitest"
	"github.com/roboconf/workbench/internal/testing/gen"
)

// BenchmarkCheck is a cold check of an application with recipe folders, with its report, process start left out.
func BenchmarkCheck(b *testing.B) {
	for _, n := range []int{100, 1000, 10000} {
		b.Run(fmt.Sprintf("%d+%d", n, n*9/10), func(b *testing.B) {
			dir := clitest.Folder(b, gen.WithRecipes(gen.Application(n, n*9/10)))
			b.ReportAllocs()
			for b.Loop() {
				if code := run([]string{"check", dir},
					cli.Streams{Out: io.Discard, Err: io.Discard}); code != cli.ExitFine {
					b.Fatal("exit code", code)
				}
			}
		})
	}
}

// BenchmarkCheckOfPackages is a cold check of an application that has each built-in package.
func BenchmarkCheckOfPackages(b *testing.B) {
	dir := withAllPackages(b)
	for b.Loop() {
		if code := run([]string{"check", dir}, cli.Streams{Out: io.Discard, Err: io.Discard}); code != cli.ExitFine {
			b.Fatal("exit code", code)
		}
	}
}

func withAllPackages(t testing.TB) string {
	dir := clitest.Folder(t, map[string]string{
		"shop/Procfile": "web: gunicorn app:app\nworker: python3 work.py\n",
	}) + "/shop"
	all := []string{"add", "--site", dir}
	for _, p := range catalogue.Builtin() {
		all = append(all, p.Name)
	}

	mustRun(t, "new", "--empty", dir)
	mustRun(t, "add", "app", "--site", dir, "--needs", "sql,cache,amqp,mqtt,ldap")
	mustRun(t, slices.DeleteFunc(all, func(name string) bool { return name == "app" })...)

	return dir
}

func mustRun(t testing.TB, args ...string) {
	t.Helper()
	var said strings.Builder
	if code := run(args, cli.Streams{Out: &said, Err: &said}); code != cli.ExitFine {
		t.Fatalf("%s: exit code %d\n%s", args, code, said.String())
	}
}

func TestAllPackagesFitInOneApplication(t *testing.T) {
	dir := withAllPackages(t)
	mustRun(t, "check", "--strict", dir)
	mustRun(t, "sim", dir)
}

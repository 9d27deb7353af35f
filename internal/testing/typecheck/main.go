// Command typecheck checks the types of packages for another system.
//
// GOOS and GOARCH name the system. The check includes everything that the packages import. It generates no code, so it
// takes a small part of the time of a build.
//
//	typecheck PACKAGE...
package main

import (
	"errors"
	"fmt"
	"os"

	"golang.org/x/tools/go/packages"
)

func main() {
	if len(os.Args) < 2 {
		fmt.Fprintln(os.Stderr, "usage: typecheck PACKAGE...")
		os.Exit(2)
	}

	if err := checkTypes(packages.Config{}, os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// checkTypes returns all errors in the packages that match patterns and in their dependencies.
func checkTypes(config packages.Config, patterns []string) error {
	// With this mode, go/packages reads the source of the dependencies instead of compiling them.
	config.Mode = packages.NeedName | packages.NeedImports | packages.NeedDeps | packages.NeedSyntax | packages.NeedTypes

	roots, err := packages.Load(&config, patterns...)
	if err != nil {
		return err
	}

	if len(roots) == 0 {
		return fmt.Errorf("no package matches %v", patterns)
	}

	var errs []error
	for pkg := range packages.Postorder(roots) {
		for _, err := range pkg.Errors {
			errs = append(errs, err)
		}
	}

	return errors.Join(errs...)
}

// Command prepare gets this machine ready for end-to-end tests.
//
// It lists the needs that are missing, builds the programs of a released commit, then builds and checks the images.
// make e2e runs it first, so that nothing has to be built within the time limit of a test. The programs and images are
// kept for later runs.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"syscall"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/e2e/hosttest"
	"github.com/roboconf/workbench/internal/testing/testenv"
)

func main() {
	onlyImages := flag.Bool("images", false, "only build and check the images, which needs no compiler")
	soak := flag.Bool("soak", false, "also build the programs that only long tests need")
	flag.Parse()

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	missing, err := checkNeeds(os.Stdout, e2e.Needs(), os.Getenv(testenv.Env))
	if err == nil && !*onlyImages && !slices.Contains(missing, e2e.History.Name) {
		err = buildCommit(ctx, os.Stdout, e2e.Released)
	}
	if err == nil && *soak {
		err = buildCommit(ctx, os.Stdout, e2e.LastReleased)
	}
	if err == nil && !slices.Contains(missing, e2e.Docker.Name) {
		err = prepareImages(ctx, os.Stdout, missing)
	}

	if err == nil && !slices.Contains(missing, e2e.StandIns.Name) {
		_, err = hosttest.PrepareEngineImage(ctx)
	}

	stop()

	if err != nil {
		fmt.Fprintln(os.Stderr, "prepare:", err)
		os.Exit(1)
	}
}

// checkNeeds returns the names of the needs that are missing, and prints that their tests are skipped. required is the
// value of ROBOCONF_REQUIRE. checkNeeds returns an error if required lists a missing need or an unknown word.
func checkNeeds(out io.Writer, needs []e2e.Need, required string) (missing []string, err error) {
	if err := testenv.CheckNeeds(required); err != nil {
		return nil, err
	}

	for _, need := range needs {
		_, reason := need.Find()
		if reason == nil {
			continue
		}

		missing = append(missing, need.Name)

		if testenv.Demanded(required, need.Name) {
			err = errors.Join(err, fmt.Errorf("%s lists %s, which is missing: %w", testenv.Env, need.Name, reason))
		} else {
			fmt.Fprintf(out, "tests that need %s are skipped: %v\n", need.Name, reason)
		}
	}

	return missing, err
}

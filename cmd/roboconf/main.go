// Command roboconf is the workbench to design, simulate or run distributed applications.
package main

import (
	"os"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/runtime/agentd/launch"
	"github.com/roboconf/workbench/runtime/platform/cluster/proxylink"
	"github.com/roboconf/workbench/runtime/platform/container/proxyd"
)

// version is set by the linker (see the Makefile), or else by main.
var version string

func main() {
	if len(os.Args) > 1 && os.Args[1] == proxyd.Argument {
		os.Exit(proxyd.Main(os.Args[2:]))
	}

	if len(os.Args) > 1 && os.Args[1] == proxylink.Argument {
		os.Exit(proxylink.Main(os.Args[2:]))
	}

	version = launch.Version(version)
	os.Exit(run(os.Args[1:], cli.Standard()))
}

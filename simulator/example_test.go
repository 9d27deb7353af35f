package simulator_test

import (
	"fmt"
	"os"
	"time"

	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/simulator"
)

func ExampleRun() {
	result, _ := check.Dir(os.DirFS("../samples/lamp"), load.Options{})

	report := simulator.Run(result.App, simulator.Options{Seed: 7})
	fmt.Println(report.OK())
	// Output: true
}

// A World runs one operation at a time, in virtual time.
func ExampleWorld() {
	result, _ := check.Dir(os.DirFS("../samples/lamp"), load.Options{})
	world := simulator.New(result.App, simulator.Options{Seed: 7})

	world.Do(manager.DeployAndStart{Path: "/back"})
	world.Settle(time.Hour)

	status := world.Status("/back/mysql")
	fmt.Println(status.State)
	// Output: DEPLOYED_STARTED
}

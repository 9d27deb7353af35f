package kubernetes_test

import (
	"testing"

	"github.com/roboconf/workbench/runtime/target/kubernetes/kubetest"
)

// TestHandler of e2e/kubernetes runs the same tests on a real cluster, and records them.
func TestRecorded(t *testing.T) { kubetest.Suite{Dir: "."}.Run(t) }

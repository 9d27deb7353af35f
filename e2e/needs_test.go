//go:build e2e

package e2e

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/roboconf/workbench/internal/testing/testenv"
)

func TestEveryNeedIsKnown(t *testing.T) {
	for _, need := range Needs() {
		if err := testenv.CheckNeeds(need.Name); err != nil {
			t.Error(err)
		}

		if path, err := need.Find(); err == nil && path == "" {
			t.Errorf("%s is found nowhere", need.Name)
		}
	}
}

func TestEngineThatIsNotThereIsNamed(t *testing.T) {
	t.Setenv("DOCKER_HOST", "unix://"+filepath.Join(t.TempDir(), "none.sock"))
	if _, err := Docker.Find(); err == nil {
		t.Error("an engine answers on a socket that does not exist")
	}
}

func TestDockerAnswers(t *testing.T) {
	if address := Docker.Require(t); address == "" {
		t.Error("an engine without address")
	}
}

func TestRabbitMQIsAProgram(t *testing.T) {
	info, err := os.Stat(RabbitMQ.Require(t))
	if err != nil || info.Mode()&0o111 == 0 {
		t.Errorf("cannot be run: %v", err)
	}
}

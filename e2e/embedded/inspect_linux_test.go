//go:build e2e

package embedded_test

import (
	"fmt"
	"net"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/target/ssh"
)

// A host says what its account, clock, disk and ports are like. It does not run in parallel, because it takes the port
// of the broker.
func TestFactsOfAHost(t *testing.T) {
	f := newFarm(t, 1)
	h := ssh.New()
	defer h.Close()

	f.intercept(t, "probe", `sh -c "$SSH_ORIGINAL_COMMAND" | tee `+f.path("said"))

	l, err := net.Listen("tcp", "127.0.0.1:"+ssh.BrokerPort)
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()

	for _, used := range []bool{true, false} {
		asked := time.Now().Unix()
		problems, err := h.Inspect(t.Context(), f.properties(""))
		if err != nil || strings.Contains(fmt.Sprint(problems), "uses the port") != used {
			t.Errorf("the port is used: %t; %v, %v", used, problems, err)
		}

		said, err := os.ReadFile(f.path("said"))
		facts := regexp.MustCompile(`(?m)^account=0\nclock=(\d+)\nfree=\d+$`).FindSubmatch(said)
		if err != nil || facts == nil {
			t.Fatalf("the host says %q, %v", said, err)
		}

		if clock, _ := strconv.ParseInt(string(facts[1]), 10, 64); clock < asked-1 || clock > time.Now().Unix()+1 {
			t.Errorf("asked at %d, its clock shows %d", asked, clock)
		}

		_ = l.Close() // for the second round
	}
}

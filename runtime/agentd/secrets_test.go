package agentd_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/agentd"
	"github.com/roboconf/workbench/runtime/agentd/agentdtest"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/runtime/plugin/mock"
)

// deployWithSecret runs an agent whose server has a secret as its port, and requests the deployment of that server.
func deployWithSecret(t *testing.T, b *agentdtest.Manager, c agentd.Config) (request string) {
	c.Services = &mock.Services{}
	agentdtest.Run(t, c)
	b.Beat(c.Scope)
	m := agentdtest.Model(c.Scope)
	m.Root.Children[0].Overrides = []model.Override{{Name: "port", Value: "${secret:db}"}}
	b.Send(c.Scope, m)

	return b.Send(c.Scope, &message.InstanceRequest{Path: "/vm/server", Status: lifecycle.DeployedStopped})
}

// MS-66: without an answer, a recipe does not run with a reference or an empty value.
func TestRecipeWaitsForItsSecret(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, c := site(t)
		c.Timeout = 2 * time.Minute

		request := deployWithSecret(t, b, c)
		time.Sleep(c.Timeout)
		if r := b.Result(request); !strings.Contains(r.Reason,
			"wait for secrets from the manager: timeout after 2m0s") {
			t.Errorf("the result is %+v", r)
		}

		agentdtest.Message(b, "the note", func(_ *message.Envelope, o *message.RecipeOutput) bool {
			return strings.Contains(o.Text, "waiting for the manager to send ${secret:db}")
		})
		agentdtest.Message(b, "a repeated request", func(m *message.Envelope, _ *message.SecretWant) bool {
			return m.From.Seq > 4
		})
	})
}

// An agent asks again for what a damaged file had. It masks its secrets in logs that services wrote themselves.
func TestSecretsReplaceADamagedFileAndAreMaskedInGatheredLogs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, c := site(t)
		if err := os.MkdirAll(filepath.Join(c.Dir, "services/other"), 0o700); err != nil {
			t.Fatal(err)
		}

		for name, text := range map[string]string{
			"secrets.json":              `{"format":1,"sec`,
			"services/other/output.log": "is hunter2",
		} {
			if err := os.WriteFile(filepath.Join(c.Dir, name), []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}

		request := deployWithSecret(t, b, c)

		for range 2 { // initialize, deploy
			var asked *message.Envelope
			want := agentdtest.Message(b, "a request", func(m *message.Envelope, _ *message.SecretWant) bool {
				asked = m
				return true
			})

			sealed, err := want.Seal(want.Secrets[0], "hunter2")
			if err != nil {
				t.Fatal(err)
			}

			b.Forget()
			b.Reply(asked, &message.SecretGive{
				Secrets: []message.SealedSecret{{SecretID: want.Secrets[0], Sealed: sealed}},
			})
		}

		if r := b.Result(request); r.Outcome != message.Done {
			t.Fatalf("the result is %+v", r)
		}

		b.Send(c.Scope, &message.LogsGather{})
		log := agentdtest.Message(b, "the log", func(_ *message.Envelope, l *message.LogsChunk) bool {
			return l.File == "services/other/output.log"
		})
		if string(log.Data) != "is ********" {
			t.Errorf("the log is %q", log.Data)
		}
	})
}

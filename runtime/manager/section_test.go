package manager

import (
	"reflect"
	"testing"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/message"
)

// seedApp returns the encoded state of an application with operations in progress.
func seedApp(f *testing.F) []byte {
	f.Helper()
	m := New(Config{Epoch: "m", Pretend: true})

	graph := model.NewGraph([]*model.Component{
		{Name: "VM", Installer: model.Ref{Name: "target"}, Children: []model.Ref{{Name: "Db"}}},
		{
			Name:      "Db",
			Installer: model.Ref{Name: "script"},
			Exports:   []model.Variable{{Name: "port", Value: model.Text("1")}},
		},
	}, nil)

	roots := []*model.Instance{
		{Name: "vm", Component: "VM", Children: []*model.Instance{{Name: "db", Component: "Db"}}},
		{Name: "other", Component: "VM", Children: []*model.Instance{{Name: "db", Component: "Db"}}},
	}

	step := func(ev fsm.Event) { m.Step(time.Time{}, ev) }
	step(Do{App: "app", Op: Create{Template: &model.Application{Graph: graph, Instances: roots}}})
	step(fsm.Connected{})
	step(Do{ID: "1", App: "app", Op: DeployAndStart{}})

	step(fsm.Delivered{Msg: &message.Envelope{
		ID: "x", Domain: "default", From: message.From{Kind: message.FromAgent, App: "app", Scope: "/vm", Epoch: "e"},
		Body: &message.AgentHeartbeat{ModelRequired: true},
	}})

	step(Do{ID: "2", App: "app", Op: Remove{Path: "/vm/db"}})
	c := newEncoder(journalFormat)
	c.codeApp(m.apps["app"])
	if c.Err != nil {
		f.Fatal(c.Err)
	}

	return c.Data
}

// FuzzApplication decodes any bytes as an application, with a valid checksum. They are refused, or the state is
// valid: a state machine with it does not panic, and its steps end.
func FuzzApplication(f *testing.F) {
	f.Add(seedApp(f))

	f.Fuzz(func(t *testing.T, data []byte) {
		a, err := section{
			app:      "app",
			format:   journalFormat,
			checksum: sectionChecksum(data),
			data:     data,
		}.decodeApp(1 << 62)
		if err != nil {
			return
		}

		m := New(Config{Epoch: "n", Pretend: true})
		m.apps["app"] = a
		m.lastOrder = 1 << 62
		m.normalize()

		step := func(ev fsm.Event) { m.Step(time.Time{}, ev) }
		step(m.Restored())
		step(fsm.Connected{})

		for _, s := range m.Statuses("app") {
			step(fsm.Delivered{Msg: &message.Envelope{
				ID:     "y" + s.Path,
				Domain: "default",
				From:   message.From{Kind: message.FromAgent, App: "app", Scope: s.Path, Epoch: "e2"},
				Body:   &message.AgentHeartbeat{ModelRequired: true},
			}})
		}

		m.PendingMessages("app")

		for _, op := range []Op{
			StopAll{},
			UndeployAll{},
			DeployAndStart{},
			Remove{Path: "/vm", Deferred: true},
			SetGraph{Graph: a.graph},
			Delete{},
		} {
			step(Do{App: "app", Op: op})
		}
	})
}

func TestSuccessOfFormat13IsRead(t *testing.T) {
	want := jobSuccess{
		releases:  []string{"r1"},
		covered:   1,
		databases: []database{{path: "/db", binding: true}},
		withheld:  true,
	}

	var got jobSuccess
	c := newDecoder([]byte("\x01\x02r1\x02\x01\x03/db\x00\x00\x01\x00\x00\x00\x02"), 13)
	c.codeSuccess(&got)
	if c.Err != nil || len(c.Data) > 0 || !reflect.DeepEqual(got, want) {
		t.Errorf("%+v, %v", got, c.Err)
	}
}

//go:build e2e

package vsphere_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"net"
	"net/http"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	sdk "github.com/vmware/govmomi/object"
	"github.com/vmware/govmomi/property"
	"github.com/vmware/govmomi/simulator"
	"github.com/vmware/govmomi/vim25"
	"github.com/vmware/govmomi/vim25/methods"
	"github.com/vmware/govmomi/vim25/mo"
	"github.com/vmware/govmomi/vim25/types"
	"github.com/vmware/govmomi/vim25/xml"

	"github.com/roboconf/workbench/e2e/vspheretest"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cloud"
	"github.com/roboconf/workbench/runtime/target/vsphere"
)

// vcenter is the simulator of the vendor, with one template.
type vcenter struct {
	*vspheretest.VCenter
	properties map[string]string
	admin      *vim25.Client // without any connection

	blind   atomic.Bool
	changes atomic.Int64 // requests that change something, before the next ones are refused
	refused atomic.Bool
	hurried atomic.Bool // connections end soon
	cloned  atomic.Pointer[types.CloneVM_Task]
	watch   atomic.Pointer[func(*simulator.Method)] // gets the calls of handlers
}

// start starts the simulator, with HTTPS and a certificate of its own if it is secure.
func start(t *testing.T, secure bool) *vcenter {
	t.Helper()

	v := new(vcenter)
	v.changes.Store(-1)
	v.VCenter = vspheretest.Start(t, vspheretest.Options{
		Secure: secure, Refuse: v.handle, Wrap: func(next http.Handler) http.Handler { return v.sameAsSDK(t, next) },
	})

	v.properties = map[string]string{
		keyURL: v.URL, keyIgnoreCert: strconv.FormatBool(secure),
		keyUser: vspheretest.User, keyPassword: vspheretest.Password,
		keyDatacenter: vspheretest.Datacenter, keyCluster: vspheretest.Cluster, keyTemplate: vspheretest.Template,
	}

	var err error
	v.admin, err = vim25.NewClient(t.Context(), v.Service)
	if err != nil {
		t.Fatal(err)
	}

	return v
}

// handler returns a handler that reaches the simulator, and nothing else.
func (v *vcenter) handler(t *testing.T) *vsphere.Handler {
	h := vsphere.New(v.dial(t))
	t.Cleanup(h.Close)
	return h
}

func (v *vcenter) dial(t *testing.T) cloud.Dial {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		host, _, err := net.SplitHostPort(address)
		if ip := net.ParseIP(host); err != nil || ip == nil || !ip.IsLoopback() {
			t.Errorf("a request would leave this host, to %s", address)
			return nil, errors.New("refused by the test")
		}

		if v.blind.Load() {
			return nil, &net.OpError{Op: "dial", Net: network, Err: syscall.ECONNREFUSED}
		}

		c, err := new(net.Dialer).DialContext(ctx, network, address)
		if err == nil && v.hurried.Load() {
			err = c.SetDeadline(time.Now().Add(50 * time.Millisecond))
		}

		return c, err
	}
}

// handle refuses all requests after some changes, like the end of the process that sends them.
func (v *vcenter) handle(m *simulator.Method) types.BaseMethodFault {
	if clone, ok := m.Body.(*types.CloneVM_Task); ok {
		v.cloned.Store(clone)
	}

	left := v.changes.Load()
	if left == 0 {
		v.refused.Store(true)
		return &types.SystemError{Reason: "the process ended"}
	}

	if left > 0 && strings.HasSuffix(m.Name, "_Task") {
		v.changes.Add(-1)
	}

	return nil
}

func (v *vcenter) left(*testing.T) []string { return v.Clones() }

func (v *vcenter) find(t *testing.T, id string) types.ManagedObjectReference {
	t.Helper()
	found, err := methods.FindByUuid(t.Context(), v.admin, &types.FindByUuid{
		This: *v.admin.ServiceContent.SearchIndex, Uuid: id, VmSearch: true, InstanceUuid: types.NewBool(true),
	})
	if err != nil || found.Returnval == nil {
		t.Fatalf("machine %s: %v", id, err)
	}
	return *found.Returnval
}

// machine returns a virtual machine with all its properties.
func (v *vcenter) machine(t *testing.T, id string) (vm mo.VirtualMachine) {
	t.Helper()
	if err := property.DefaultCollector(v.admin).RetrieveOne(t.Context(), v.find(t, id), nil, &vm); err != nil {
		t.Fatal(err)
	}
	return vm
}

func (v *vcenter) wait(t *testing.T, task types.ManagedObjectReference) {
	t.Helper()
	if err := sdk.NewTask(v.admin, task).Wait(t.Context()); err != nil {
		t.Fatal(err)
	}
}

// with returns the properties with others.
func (v *vcenter) with(pairs ...string) map[string]string {
	p := maps.Clone(v.properties)
	for i := 0; i < len(pairs); i += 2 {
		p[pairs[i]] = pairs[i+1]
	}
	return p
}

func (v *vcenter) stop(t *testing.T, s target.Spec) {
	t.Helper()
	task, err := methods.PowerOffVM_Task(t.Context(), v.admin, &types.PowerOffVM_Task{
		This: v.find(t, instanceID(s.Key)),
	})
	if err != nil {
		t.Fatal(err)
	}
	v.wait(t, task.Returnval)
}

// label changes the labels of a machine, as an administrator can.
func (v *vcenter) label(t *testing.T, id string, labels map[string]string) {
	t.Helper()

	config := types.VirtualMachineConfigSpec{ExtraConfig: sdk.OptionValueListFromMap(labels)}
	task, err := methods.ReconfigVM_Task(t.Context(), v.admin, &types.ReconfigVM_Task{
		This: v.find(t, id),
		Spec: config,
	})
	if err != nil {
		t.Fatal(err)
	}

	v.wait(t, task.Returnval)
}

// endOtherSessions ends all sessions but that of the administrator, as a restart of vCenter does.
func (v *vcenter) endOtherSessions(t *testing.T) {
	t.Helper()

	var manager mo.SessionManager
	reference := *v.admin.ServiceContent.SessionManager
	if err := property.DefaultCollector(v.admin).RetrieveOne(t.Context(), reference, nil, &manager); err != nil {
		t.Fatal(err)
	}

	request := &types.TerminateSession{This: reference}
	for _, session := range manager.SessionList {
		if session.Key != manager.CurrentSession.Key {
			request.SessionId = append(request.SessionId, session.Key)
		}
	}
	if len(request.SessionId) == 0 {
		t.Fatal("the handler has no session")
	}

	if _, err := methods.TerminateSession(t.Context(), v.admin, request); err != nil {
		t.Fatal(err)
	}
}

// userData does what cloud-init does, and returns the file for the agent.
func (v *vcenter) userData(t *testing.T, m target.Machine) string {
	t.Helper()

	text, err := vspheretest.UserData(v.machine(t, m.ID).Config)
	if err != nil {
		t.Fatal(err)
	}

	config, found := strings.CutPrefix(string(text), "#cloud-config\n")
	var parsed struct {
		Files []struct {
			Path    string `json:"path"`
			Content []byte `json:"content"`
		} `json:"write_files"`
	}
	if err := json.Unmarshal([]byte(config), &parsed); err != nil || !found || parsed.Files[0].Path != userDataPath {
		t.Fatalf("%v in %s", err, text)
	}

	return string(parsed.Files[0].Content)
}

// sameAsSDK checks that each request is the one that the vendor's SDK would send. Servers refuse elements in a wrong
// order, but the simulator does not.
func (v *vcenter) sameAsSDK(t *testing.T, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		sent, err := io.ReadAll(r.Body)
		if err != nil {
			return // the client went away
		}

		r.Body = io.NopCloser(bytes.NewReader(sent))

		if method, err := simulator.UnmarshalBody(types.TypeFunc(), sent); err != nil {
			t.Error(err)
		} else {
			if watch := v.watch.Load(); watch != nil {
				(*watch)(method)
			}

			var again bytes.Buffer
			if err := xml.NewEncoder(&again).EncodeElement(method.Body, xml.StartElement{
				Name: xml.Name{Local: method.Name},
			}); err != nil {
				t.Error(err)
			}

			got := parseElement(t, sent).child("Body").child(method.Name).String()
			want := parseElement(t, again.Bytes()).String()
			if got != want {
				t.Errorf("the request is\n%+v, that of the SDK\n%+v", got, want)
			}
		}

		next.ServeHTTP(w, r)
	})
}

//go:build e2e

package vsphere_test

import (
	"context"
	"net"
	"testing"
	"time"

	"github.com/vmware/govmomi/simulator"
	"github.com/vmware/govmomi/vim25/types"

	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/targettest"
)

// quick are the options of a convergence with the simulator, which takes milliseconds where a cluster takes seconds.
func quick() target.Options {
	limits := target.DefaultLimits()
	limits.First = 2 * time.Millisecond
	limits.Longest = 20 * time.Millisecond
	return target.Options{Limits: limits}
}

// No two simulators run in parallel, because they change the same variables of their package.
func TestContract(t *testing.T) {
	contract(t, start(t, false))
}

func TestContractWithGuestsOverSSH(t *testing.T) {
	v := start(t, false)
	v.properties[target.ConnectKey] = target.ConnectSSH
	contract(t, v)
}

func contract(t *testing.T, v *vcenter) {
	silent, err := net.Listen("tcp", "127.0.0.1:0") // it accepts connections and never answers
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()

	closed, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}

	closed.Close()

	targettest.Run(t, func(*testing.T) targettest.Fixture {
		return targettest.Fixture{
			New:        func(t *testing.T) target.Handler { return v.handler(t) },
			Properties: v.properties,
			Options:    quick(),
			Sources:    "../../runtime/target/vsphere",
			UserData:   v.userData,
			Left:       v.left,
			Stop:       v.stop,
			Blind: func(*testing.T) (map[string]string, func()) {
				v.blind.Store(true)
				return nil, func() { v.blind.Store(false) }
			},
			Dying: func(t *testing.T, n int, op targettest.Op, s target.Spec) bool {
				h := v.handler(t)
				v.refused.Store(false)
				v.changes.Store(int64(n))

				err := targettest.Do(context.Background(), h, op, s)
				v.changes.Store(-1)
				if died := v.refused.Load(); died || err == nil {
					return died
				}

				t.Fatalf("%s: %v", op, err)
				return false
			},
			Failures: map[target.Class]func(*testing.T) (map[string]string, func()){
				target.Credentials: func(*testing.T) (map[string]string, func()) {
					return v.with(keyPassword, "wrong"), func() {}
				},
				target.NotFound: func(*testing.T) (map[string]string, func()) {
					return v.with(keyTemplate, "none"), func() {}
				},
				target.Unavailable: func(*testing.T) (map[string]string, func()) {
					return v.with(keyURL, "http://"+closed.Addr().String()), func() {}
				},
				target.Timeout: func(*testing.T) (map[string]string, func()) {
					v.hurried.Store(true)
					return v.with(keyURL, "http://"+silent.Addr().String()), func() { v.hurried.Store(false) }
				},
				target.Quota: func(*testing.T) (map[string]string, func()) {
					v.Service.AddFaultRule(&simulator.FaultInjectionRule{
						MethodName:  "CloneVM_Task",
						ObjectType:  "*",
						ObjectName:  "*",
						Probability: 1,
						Enabled:     true,
						FaultType:   simulator.FaultTypeCustom,
						Fault:       &types.InsufficientMemoryResourcesFault{},
						Message:     "no memory is left",
					})

					return nil, v.Service.ClearFaultRules
				},
			},
		}
	})
}

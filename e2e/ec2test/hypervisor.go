package ec2test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/netip"
	"sync"

	"github.com/roboconf/workbench/runtime/target/cloud/cloudtest"
)

// guests serves a hypervisor to ec2fake, which is a module of its own: POST /INSTANCE/OPERATION, with JSON.
type guests struct {
	hypervisor cloudtest.Hypervisor
	byInstance sync.Map // of cloudtest.Guest
}

// guestAnswer has the result of any operation.
type guestAnswer struct {
	Private, Public netip.Addr
	Console         string
	Running         bool
}

func (g *guests) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	answer, err := g.do(r.PathValue("instance"), r.PathValue("operation"), json.NewDecoder(r.Body))
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	_ = json.NewEncoder(w).Encode(answer) // a client that left needs no answer
}

func (g *guests) find(instance string) cloudtest.Guest {
	stored, _ := g.byInstance.Load(instance)
	guest, _ := stored.(cloudtest.Guest)
	return guest
}

func (g *guests) boot(instance string, argument *json.Decoder) (answer guestAnswer, err error) {
	var userData []byte
	if err := argument.Decode(&userData); err != nil {
		return answer, err
	}

	guest, err := g.hypervisor.Boot(userData)
	if err == nil {
		g.byInstance.Store(instance, guest)
		answer.Private, answer.Public = guest.Addresses()
	}

	return answer, err
}

func (g *guests) do(instance, operation string, argument *json.Decoder) (answer guestAnswer, err error) {
	switch guest := g.find(instance); {
	case operation == "boot":
		return g.boot(instance, argument)
	case guest == nil:
		err = fmt.Errorf("%s has not booted", instance)
	case operation == "admit":
		var rules []cloudtest.Rule
		if err = argument.Decode(&rules); err == nil {
			err = guest.Admit(rules)
		}
	case operation == "running":
		answer.Running = guest.Running()
	case operation == "console":
		answer.Console = guest.Console()
	case operation == "start":
		err = guest.Start(true) // an instance gets another public address at each start
		answer.Private, answer.Public = guest.Addresses()
	case operation == "stop":
		err = guest.Stop()
	case operation == "remove":
		err = guest.Remove()
	default:
		err = fmt.Errorf("unknown operation %q", operation)
	}

	return answer, err
}

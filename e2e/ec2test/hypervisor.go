package ec2test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/netip"
	"sync"

	"github.com/roboconf/workbench/runtime/target/cloud/cloudtest"
)

// hypervisorServer makes a hypervisor available over HTTP to ec2fake, which is a separate module. Requests have the
// form POST /INSTANCE/OPERATION, and all bodies are JSON.
type hypervisorServer struct {
	hypervisor       cloudtest.Hypervisor
	guestsByInstance sync.Map // maps each instance ID to its cloudtest.Guest
}

// guestResponse is the result of an operation. Each operation sets only some of the fields.
type guestResponse struct {
	Private, Public netip.Addr
	Console         string
	Running         bool
}

// ServeHTTP runs the requested operation and responds with a guestResponse, or with status 500 if the operation fails.
func (s *hypervisorServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	answer, err := s.runOperation(r.PathValue("instance"), r.PathValue("operation"), json.NewDecoder(r.Body))
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	_ = json.NewEncoder(w).Encode(answer) // A client that has disconnected needs no response.
}

// findGuest returns the machine of an instance, or nil if the instance has not booted.
func (s *hypervisorServer) findGuest(instance string) cloudtest.Guest {
	stored, _ := s.guestsByInstance.Load(instance)
	guest, _ := stored.(cloudtest.Guest)
	return guest
}

// boot boots a machine with the user data in argument, records it for the instance, and returns its addresses.
func (s *hypervisorServer) boot(instance string, argument *json.Decoder) (answer guestResponse, err error) {
	var userData []byte
	if err := argument.Decode(&userData); err != nil {
		return answer, err
	}

	guest, err := s.hypervisor.Boot(userData)
	if err == nil {
		s.guestsByInstance.Store(instance, guest)
		answer.Private, answer.Public = guest.Addresses()
	}

	return answer, err
}

// runOperation calls the method of the hypervisor or of the instance's machine that operation names.
func (s *hypervisorServer) runOperation(
	instance, operation string, argument *json.Decoder,
) (answer guestResponse, err error) {
	switch guest := s.findGuest(instance); {
	case operation == "boot":
		return s.boot(instance, argument)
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
		err = guest.Start(true) // An instance gets a new public address at each start.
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

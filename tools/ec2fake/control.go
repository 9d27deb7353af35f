package main

import (
	"encoding/json"
	"net/http"
	"time"
)

// accountView lists the resources of an account for a test, including the new ones that its API requests cannot see
// yet.
type accountView struct {
	Instances, Volumes []object
	Groups             []object // excludes the groups that every account starts with
	Calls              []string
}

// serveAccount lets tests control an account. PUT /accounts/NAME changes its settings, and GET returns its accountView.
// These requests need no signature.
func (s *server) serveAccount(w http.ResponseWriter, r *http.Request) {
	a := s.getOrCreateAccount(r.PathValue("name"))

	a.mu.Lock()
	defer a.mu.Unlock()

	if r.Method == http.MethodPut {
		late := a.Late

		if err := json.NewDecoder(r.Body).Decode(&a.settings); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
		}

		if late == "" {
			a.lateSince = time.Now()
		}

		return
	}

	a.detectPowerOffs()
	a.releaseVolumes()

	v := accountView{Instances: []object{}, Volumes: []object{}, Calls: a.neededPermissions}
	for _, i := range a.instances {
		if a.instanceState(i) != "terminated" {
			o := a.describeInstance(i)
			o["ShutdownBehavior"] = i.onShutdown
			v.Instances = append(v.Instances, o)
		}
	}

	for _, g := range a.groups {
		if !g.createdAt.IsZero() {
			v.Groups = append(v.Groups, g.describe())
		}
	}

	for _, d := range a.volumes {
		v.Volumes = append(v.Volumes, a.describeVolume(d))
	}

	_ = json.NewEncoder(w).Encode(v) // A client that has disconnected needs no response.
}

// serveStateChange lets tests stop or terminate an instance without an API request of its owner. It serves POST
// /instances/ID, whose parameters are the new state and the code of the reason. The state poweroff stands for a
// shutdown from inside the machine.
func (s *server) serveStateChange(w http.ResponseWriter, r *http.Request) {
	a, i := s.findInstance(r.PathValue("id"))
	if i == nil {
		http.NotFound(w, r)
		return
	}

	a.mu.Lock()
	defer a.mu.Unlock()

	switch code := r.FormValue("code"); r.FormValue("state") {
	case "terminated":
		a.terminate(i, code, "it happened")
	case "poweroff":
		a.handlePowerOff(i)
	default:
		a.stop(i, code, "it happened")
	}

	a.applyFirewalls()
}

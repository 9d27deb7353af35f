package main

import (
	"encoding/json"
	"net/http"
	"time"
)

// view is what a test sees of an account, also what the lag hides from its requests.
type view struct {
	Instances, Volumes []object
	Calls              []string
}

// control lets tests change accounts and look into them: PUT and GET of /accounts/NAME. They need no signature.
func (s *server) control(w http.ResponseWriter, r *http.Request) {
	a := s.account(r.PathValue("name"))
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
	a.settle()
	v := view{Instances: []object{}, Volumes: []object{}, Calls: a.calls}
	for _, i := range a.instances {
		if a.state(i) != "terminated" {
			v.Instances = append(v.Instances, a.describe(i))
		}
	}
	for _, d := range a.volumes {
		v.Volumes = append(v.Volumes, a.describeVolume(d))
	}
	_ = json.NewEncoder(w).Encode(v) // a client that left needs no answer
}

// happen stops or ends an instance without a request of its owner: POST /instances/ID with the state and the code of the reason.
func (s *server) happen(w http.ResponseWriter, r *http.Request) {
	a, i := s.find(r.PathValue("id"))
	if i == nil {
		http.NotFound(w, r)
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	code := r.FormValue("code")
	if r.FormValue("state") == "terminated" {
		a.end(i, code, "it happened")
		return
	}
	i.stopped, i.code, i.reason = time.Now().Add(-ms(a.Shutdown)), code, "it happened"
	i.run.stop()
}

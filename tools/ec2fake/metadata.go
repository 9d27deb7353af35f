package main

import (
	"encoding/base64"
	"net/http"
	"strings"
)

const sessionToken = "the-only-session"

// serveMetadata serves the instance metadata service. Each path begins with the ID of the instance, as in
// /i-1/latest/user-data. Version 2 of the service requires a session token (user guide, "Use IMDS").
func (s *server) serveMetadata(w http.ResponseWriter, r *http.Request) {
	id, path, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/")
	a, i := s.findInstance(id)
	if i == nil {
		http.NotFound(w, r)
		return
	}

	a.mu.Lock()
	defer a.mu.Unlock()

	if r.Method == http.MethodPut && path == "latest/api/token" &&
		r.Header.Get("X-Aws-Ec2-Metadata-Token-Ttl-Seconds") != "" {
		_, _ = w.Write([]byte(sessionToken))
		return
	}

	if i.request.MetadataOptions.HTTPTokens == "required" && r.Header.Get("X-Aws-Ec2-Metadata-Token") != sessionToken {
		http.Error(w, "a session token is required", http.StatusUnauthorized)
		return
	}

	data, _ := base64.StdEncoding.DecodeString(i.request.UserData) // runInstances has validated it.
	shown := a.describeInstance(i)
	text := func(name string) string {
		value, _ := shown[name].(string)
		return value
	}

	answer, known := map[string]string{
		"latest/user-data":                             string(data),
		"latest/meta-data/instance-id":                 i.id,
		"latest/meta-data/public-ipv4":                 text("PublicIpAddress"),
		"latest/meta-data/local-ipv4":                  text("PrivateIpAddress"),
		"latest/meta-data/placement/availability-zone": i.zone,
	}[path]
	if !known || answer == "" {
		http.NotFound(w, r)
		return
	}

	_, _ = w.Write([]byte(answer))
}

// findInstance searches all accounts for an instance, and returns it with its account. Both results are nil if there is
// no such instance.
func (s *server) findInstance(id string) (*account, *instance) {
	s.mu.Lock()
	defer s.mu.Unlock()

	for _, a := range s.accounts {
		a.mu.Lock()
		for _, i := range a.instances {
			if i.id == id {
				a.mu.Unlock()
				return a, i
			}
		}
		a.mu.Unlock()
	}

	return nil, nil
}

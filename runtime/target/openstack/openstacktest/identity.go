package openstacktest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"time"
)

type domain struct {
	Name string `json:"name"`
}

// loginRequest is the body of a request for a token (API of Keystone, "Password authentication with scoped
// authorization", "Authenticating with an Application Credential").
type loginRequest struct {
	Auth struct {
		Identity struct {
			Methods  []string `json:"methods"`
			Password struct {
				User struct {
					Name     string `json:"name"`
					Password string `json:"password"`
					Domain   domain `json:"domain"`
				} `json:"user"`
			} `json:"password"`
			Credential struct {
				ID     string `json:"id"`
				Secret string `json:"secret"`
			} `json:"application_credential"`
		} `json:"identity"`
		Scope *struct {
			Project struct {
				ID     string `json:"id"`
				Name   string `json:"name"`
				Domain domain `json:"domain"`
			} `json:"project"`
		} `json:"scope"`
	} `json:"auth"`
}

func (l loginRequest) isValid() bool {
	if len(l.Auth.Identity.Methods) != 1 {
		return false
	}

	if l.Auth.Identity.Methods[0] == "application_credential" { // such a credential implies its project
		return l.Auth.Identity.Credential.ID == Credential &&
			l.Auth.Identity.Credential.Secret == Password && l.Auth.Scope == nil
	}

	u := l.Auth.Identity.Password.User
	s := l.Auth.Scope
	return u.Name == User && u.Password == Password && u.Domain.Name == "Default" && s != nil &&
		(s.Project.ID == ProjectID || (s.Project.Name == Project && s.Project.Domain.Name == "Default"))
}

// ExpireTokens makes each token expire after a number of requests. It is for a client that sends one request at a time.
// Concurrent requests could use up a new token before the refused request is repeated, which cannot happen with a real
// token that lasts an hour.
func (c *Cloud) ExpireTokens(uses int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.tokenUses = uses
}

// useToken counts a use of a token, and returns true if the token is valid.
func (c *Cloud) useToken(token string) bool {
	used, known := c.tokens[token]
	if !known || (c.tokenUses > 0 && used >= c.tokenUses) {
		return false
	}

	c.tokens[token]++
	return true
}

// serveIdentity registers the login handler of Keystone, which returns a new token and a catalog of services in two
// regions.
func (c *Cloud) serveIdentity() {
	c.mux.HandleFunc("POST /identity/v3/auth/tokens", func(w http.ResponseWriter, r *http.Request) {
		var l loginRequest
		if !c.decodeBody(r, &l) || !l.isValid() {
			writeRefusal(w, &Refusal{
				Status: http.StatusUnauthorized,
				Kind:   "error",
				Text:   "The request you have made requires authentication.",
			})
			return
		}

		token := newID()
		c.tokens[token] = 0
		w.Header().Set("X-Subject-Token", token)
		w.WriteHeader(http.StatusCreated)

		service := func(kind, path string) map[string]any {
			var ends []any
			for _, region := range []string{Region, "RegionTwo"} {
				at := c.server.URL + path
				if region != Region {
					at += "/elsewhere"
				}

				ends = append(ends, map[string]any{
					"id":        newID(),
					"interface": "public",
					"region":    region,
					"region_id": region,
					"url":       at,
				})
			}

			return map[string]any{"id": newID(), "type": kind, "name": kind, "endpoints": ends}
		}

		_ = json.NewEncoder(w).Encode(map[string]any{"token": map[string]any{
			"methods":    l.Auth.Identity.Methods,
			"expires_at": time.Now().Add(time.Hour).UTC().Format("2006-01-02T15:04:05.000000Z"),
			"project": map[string]any{
				"id": ProjectID, "name": Project, "domain": map[string]any{"id": "default", "name": "Default"},
			},
			"roles": []any{map[string]any{"name": "member"}},
			"catalog": []any{
				service("compute", "/compute/v2.1"), service("network", "/networking"),
				service("volumev3", "/volume/v3/"+ProjectID),
				service("image", "/image"), service("object-store", "/object/v1/AUTH_"+ProjectID),
			},
		}})
	})
}

// CloudsYAML returns a clouds.yaml in which the cloud has a name. It has the fields that the dashboard writes for an
// application credential.
func (c *Cloud) CloudsYAML(name string) string {
	return fmt.Sprintf(`clouds:
  %s:
    auth:
      auth_url: %s
      application_credential_id: %q
      application_credential_secret: %q
    region_name: %q
    interface: public
    identity_api_version: 3
    auth_type: v3applicationcredential
`, name, c.URL, Credential, Password, Region)
}

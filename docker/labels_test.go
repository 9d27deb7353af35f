package docker

import (
	"encoding/json"
	"net/http"
	"path"
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/target"
)

// TG-143: an engine that ignores filters and has things of others under our names loses none of them.
func TestOnlyOwnThingsAreListedAndRemoved(t *testing.T) {
	type object = map[string]any
	containers := []object{}
	volumes := []object{{"Name": "of-the-user"}}
	for _, domain := range []string{"production", "staging"} {
		containers = append(containers, object{
			"Id":     domain,
			"Labels": target.Key{Domain: domain, App: "a", Scope: "/vm"}.Labels(),
		})
		volumes = append(volumes, object{"Name": domain, "Labels": object{labelData: domain}})
	}

	answers := map[string]any{
		"/containers/json": containers, "/volumes": object{"Volumes": volumes},
		"/images/json":                       []object{{"RepoTags": []string{"debian:12"}}},
		"/images/debian:12/json":             object{"Id": "1", "Config": object{}},
		"/volumes/of-the-user":               object{"Name": "of-the-user"},
		"/volumes/" + sidecarName("staging"): object{"Name": sidecarName("staging")},
	}

	e := engineThat(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodDelete {
			t.Errorf("%s is removed", path.Base(r.URL.Path))
		}

		for end, answer := range answers {
			if strings.HasSuffix(r.URL.Path, end) {
				_ = json.NewEncoder(w).Encode(answer)
				return
			}
		}

		http.Error(w, `{"message":"not found"}`, http.StatusNotFound)
	})

	h := NewHandler(Discovery{}, nil)
	h.engines[e.Host()] = e
	if list, err := h.List(t.Context(), map[string]string{keyEndpoint: e.Host()}, "staging"); err != nil ||
		len(list) != 1 || list[0].ID != "staging" {
		t.Errorf("machines: %+v, %v", list, err)
	}

	if list, err := e.Volumes(t.Context(), "staging"); err != nil || len(list) != 1 || list[0].Name != "staging" {
		t.Errorf("volumes: %+v, %v", list, err)
	}

	if list, err := e.Images(t.Context()); err != nil || len(list) != 0 {
		t.Errorf("images: %+v, %v", list, err)
	}

	if e.RemoveVolume(t.Context(), "of-the-user") == nil || e.RemoveOwnImage(t.Context(), "debian:12") == nil {
		t.Error("a volume or an image of the user is not refused")
	}

	if err := e.RemoveSidecar(t.Context(), "staging"); err != nil {
		t.Error(err)
	}
}

// A container gets the volume of its deployment. The plan also has those of other deployments.
func TestVolumePlan(t *testing.T) {
	type object = map[string]any
	key := target.Key{Domain: "new", App: "shop", Scope: "/db"}
	own := keptFolder{name: "data"}.volumeName(key)
	volume := func(name, deployment string) object {
		labels := object{labelData: deployment, LabelApp: key.App, LabelScope: key.Scope}
		return object{"Name": name, "CreatedAt": "2026-03-02T08:30:00Z", "Labels": labels}
	}

	e := engineThat(t, func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/containers/json") {
			_ = json.NewEncoder(w).Encode([]object{})
			return
		}
		_ = json.NewEncoder(w).Encode(object{"Volumes": []object{volume(own, "new"), volume("former", "old")}})
	})

	h := NewHandler(Discovery{}, nil)
	h.engines[e.Host()] = e

	spec := target.Spec{Key: key, Origin: target.Origin{Environment: "staging"}, Properties: map[string]string{
		keyEndpoint: e.Host(), keyVolumes: "data:/srv, logs:/var/log, wrong",
	}}
	plan, err := h.Volumes(t.Context(), spec)
	if err != nil || len(plan.Wanted) != 2 || len(plan.Stored) != 2 {
		t.Fatalf("%+v, %v", plan, err)
	}

	if v := plan.Wanted[0].Existing; v == nil || v.Name != own || v.Created.Day() != 2 || !spec.Owns(v.Labels) {
		t.Errorf("the volume data is %+v", v)
	}

	if v := plan.Wanted[1].Existing; v != nil {
		t.Errorf("the volume logs is %+v", v)
	}

	if v := plan.Stored[0]; !v.Kept || v.Labels[LabelDomain] != "old" || spec.Owns(v.Labels) {
		t.Errorf("the former volume is %+v", v)
	}
}

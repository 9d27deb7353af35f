package flow

import (
	"context"
	"maps"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/managerd/template"
)

// pageClient uses no proxy, and leaves no connection open that a program would wait for when it stops.
var pageClient = &http.Client{
	Transport:     &http.Transport{DisableKeepAlives: true},
	CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	Timeout:       2 * time.Second,
}

// pages implements workflow.Pages for the application in a folder.
type pages struct{ dir, environment string }

// CheckAdvice names the setting for the first web service of the project that is only checked at its home page.
func (p pages) CheckAdvice() i18n.Text {
	t, err := template.Read(p.dir)
	changes, changesErr := environment.ReadChanges(p.dir, p.environment)
	if err != nil || changesErr != nil || (changes.CheckPath != "" && changes.CheckPath != "/") {
		return ""
	}

	for _, component := range slices.Sorted(maps.Keys(t.Images)) {
		spec := t.Images[component]
		if port := uncheckedPort(spec); port != 0 && t.IsProgram(component) {
			file := filepath.Join(filepath.Base(p.dir), filepath.FromSlash(spec.File))
			return i18n.Textf("To check a page that exists, write web = %d/PATH in %s", port, file)
		}
	}

	return ""
}

// uncheckedPort returns the port on which an image gets the requests of users, or 0 if it has none or has a check of its
// own.
func uncheckedPort(spec *image.Spec) uint16 {
	if spec.Values[image.KeyHealth] != "" || spec.Values[load.KeyReady] != "" {
		return 0
	}

	if port, path, err := image.ParseWeb(spec.Values[image.KeyWeb]); err == nil {
		if path != "/" {
			return 0
		}
		return port
	}

	published := spec.Values[image.KeyPorts]
	if strings.Contains(published, ",") { // it is not clear which port gets the requests
		return 0
	}

	port, _, _ := model.ParsePortRange(published[strings.LastIndexByte(published, ':')+1:]) // 0 without a TCP port
	return port
}

// Request requests a page.
func (pages) Request(ctx context.Context, url string) (status int, err error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return 0, err
	}
	request.Header.Set("User-Agent", "roboconf")

	response, err := pageClient.Do(request)
	if err != nil {
		return 0, err
	}
	defer response.Body.Close()

	return response.StatusCode, nil
}

// Package console is the web interface of a manager.
//
// [Handler] serves the page, whose scripts only draw. [Views] answers its requests with finished texts, and with the
// requests that a user may send next.
package console

import (
	"bytes"
	"crypto/sha256"
	"embed"
	"fmt"
	"net/http"
	"path"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/runtime/api"
)

//go:embed assets
var assets embed.FS

// mediaTypes does not depend on the tables of the host, because browsers refuse a module of another type.
var mediaTypes = map[string]string{
	".html": "text/html", ".css": "text/css", ".js": "text/javascript", ".svg": "image/svg+xml",
}

// Handler serves the files of the page. They need no token, because they are the same for all deployments.
func Handler() http.Handler { return http.HandlerFunc(serveAsset) }

func serveAsset(w http.ResponseWriter, req *http.Request) {
	name := req.URL.Path
	if name == "/" {
		name = "/index.html"
	}

	content, err := readAsset(name)
	switch {
	case err != nil:
		http.NotFound(w, req)
	case req.Method != http.MethodGet && req.Method != http.MethodHead:
		w.Header()["Allow"] = []string{http.MethodGet, http.MethodHead}
		http.Error(w, http.StatusText(http.StatusMethodNotAllowed), http.StatusMethodNotAllowed)
	default:
		w.Header().Set("Content-Type", mediaTypes[path.Ext(name)]+";charset=utf-8")
		w.Header().Set("Cache-Control", "no-cache") // the next manager may be another version
		w.Header().Set("ETag", fmt.Sprintf(`"%.12x"`, sha256.Sum256(content)))
		http.ServeContent(w, req, name, time.Time{}, bytes.NewReader(content))
	}
}

func readAsset(name string) ([]byte, error) {
	if name == wordsFile {
		return wordsModule(), nil
	}
	return assets.ReadFile("assets" + name)
}

// headerLanguage has the language of the page. Accept-Language would also change the answers for other clients.
const headerLanguage = "Roboconf-Language"

// Translate returns an error in the language of the page that sent a request. For other clients, it does not change.
func Translate(req *http.Request, err *api.Error) *api.Error {
	lang := diag.ParseLanguage(req.Header.Get(headerLanguage))
	if lang == diag.English {
		return err
	}

	translated := *err
	translated.Message = i18n.Raw(locale.In(lang, err.Message))
	return &translated
}

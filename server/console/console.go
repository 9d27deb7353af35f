// Package console is the web interface of a manager.
//
// [Handler] serves the page, whose scripts only draw. [Views] answers the page's requests with translated texts, and
// with the actions that the user may take next.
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

// mediaTypes maps file extensions to media types. The host's tables are not used, because browsers reject a JavaScript
// module that has the wrong type.
var mediaTypes = map[string]string{
	".html": "text/html", ".css": "text/css", ".js": "text/javascript", ".svg": "image/svg+xml",
}

// Handler returns the handler for the static files of the page. They need no token, because they are the same for all
// deployments.
func Handler() http.Handler { return http.HandlerFunc(serveAsset) }

// serveAsset answers a GET or HEAD request with a static file of the console, which is index.html for "/". Browsers
// must revalidate their cached copy by its ETag.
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

// readAsset returns an embedded file, or the generated module with the translations.
func readAsset(name string) ([]byte, error) {
	if name == wordsFile {
		return wordsModule(), nil
	}
	return assets.ReadFile("assets" + name)
}

// headerLanguage is the header in which the page sends its language. Accept-Language is not used, because it would also
// change the responses to other clients.
const headerLanguage = "Roboconf-Language"

// Translate returns an error in the language of the page that sent a request. For other clients, it returns the error
// unchanged.
func Translate(req *http.Request, err *api.Error) *api.Error {
	lang := diag.ParseLanguage(req.Header.Get(headerLanguage))
	if lang == diag.English {
		return err
	}

	translated := *err
	translated.Message = i18n.Raw(locale.In(lang, err.Message))
	return &translated
}

package poll

import (
	"context"
	"errors"
	"html"
	"io"
	"net/http"
	"regexp"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sanitize"
)

// statusError is an HTTP response whose status means that there is no page to show.
type statusError struct {
	code   int
	status string
}

func (e statusError) Error() string { return e.status }

// maxBytes limits how much of a page is read.
const maxBytes = 256 << 10

// Read requests a page and returns its text without markup, control characters and empty lines. If there is no page, it
// returns the reason. language is the preferred language, such as "fr".
func Read(ctx context.Context, url, language string) (text string, failure i18n.Text) {
	err := get(ctx, url, language, func(response *http.Response) error {
		if response.StatusCode >= http.StatusMultipleChoices {
			return statusError{response.StatusCode, response.Status}
		}

		body, err := io.ReadAll(io.LimitReader(response.Body, maxBytes))
		text = string(body)
		if strings.Contains(response.Header.Get("Content-Type"), "html") {
			text = stripMarkup(text)
		}

		return err
	})

	if status, ok := errors.AsType[statusError](err); ok {
		return "", i18n.Textf("no page: HTTP status %d", status.code)
	} else if err != nil {
		return "", "the page does not answer"
	}

	var lines []string
	for line := range strings.Lines(sanitize.Plain(strings.ToValidUTF8(text, "?"))) {
		if words := strings.Fields(line); len(words) > 0 {
			lines = append(lines, strings.Join(words, " "))
		}
	}

	return strings.Join(lines, "\n"), ""
}

// stripMarkup returns the visible text of an HTML page, with line breaks in place of block elements.
func stripMarkup(page string) string {
	const invisible = `<!--.*?-->|<script.*?</script>|<style.*?</style>|<title.*?</title>`
	page = regexp.MustCompile(`(?is)`+invisible+`|</?(p|br|div|h\d|li|tr|pre)\b[^>]*>`).ReplaceAllString(page, "\n")
	page = regexp.MustCompile(`(?i)<t[dh]\b[^>]*>`).ReplaceAllString(page, " ")
	return html.UnescapeString(regexp.MustCompile(`<[^>]*>`).ReplaceAllString(page, ""))
}

package file

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/atomicfile"
)

// Download contains the limits of downloads (PL-60).
type Download struct {
	Connect time.Duration // the limit for establishing a connection; a minute when zero
	Total   time.Duration // the limit for the whole download; ten minutes when zero
	Bytes   int64         // the maximum size of a file; 4 GiB when zero
}

// fetch downloads a file to path (PL-60). The file appears only when it is complete. If the address includes a digest,
// the content must match that digest.
func (e *executor) fetch(ctx context.Context, address, path string) error {
	u, err := url.Parse(address)
	if err != nil {
		return i18n.Errorf("read the address: %w", err)
	}

	digest, err := parseDigest(u.Fragment)
	if err != nil {
		return err
	}

	u.Fragment = ""
	total := cmp.Or(e.download.Total, 10*time.Minute)
	ctx, cancel := context.WithTimeoutCause(ctx, total, i18n.Errorf("timeout after %v", total))
	defer cancel()

	from, err := e.openURL(ctx, u)
	if err != nil {
		return err
	}
	defer from.Close()

	limit := cmp.Or(e.download.Bytes, 4<<30)
	sum := sha256.New()
	return atomicfile.WriteFunc(path, 0o644, func(w io.Writer) error {
		n, err := io.Copy(io.MultiWriter(w, sum), io.LimitReader(from, limit+1))
		switch got := hex.EncodeToString(sum.Sum(nil)); {
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case err != nil:
			return err
		case n > limit:
			return i18n.Errorf("the file has more than %d bytes", limit)
		case digest != "" && got != digest:
			return i18n.Errorf("the SHA-256 digest is %s, not the one in the recipe; "+
				"the file on the server has changed, or the address is wrong", got)
		}

		return nil
	})
}

// parseDigest returns the digest in a URL fragment of the form sha256=HEX.
func parseDigest(fragment string) (string, error) {
	text, named := strings.CutPrefix(fragment, "sha256=")
	if !named {
		return "", nil
	}

	if b, err := hex.DecodeString(text); err != nil || len(b) != sha256.Size {
		return "", i18n.Errorf("#%s is not a SHA-256 digest of 64 hexadecimal digits", fragment)
	}

	return strings.ToLower(text), nil
}

// openURL opens the file at a URL for reading.
func (e *executor) openURL(ctx context.Context, u *url.URL) (io.ReadCloser, error) {
	switch strings.ToLower(u.Scheme) {
	case "file":
		if u.Host != "" && u.Host != "localhost" {
			return nil, i18n.Errorf("file://%s names another machine", u.Host)
		}
		return os.Open(filepath.FromSlash(cmp.Or(u.Path, u.Opaque)))
	case "http", "https":
	default:
		return nil, i18n.Errorf("%q is not an http, https or file address", u.Redacted())
	}

	request, err := http.NewRequestWithContext(ctx, http.MethodGet, u.String(), nil)
	if err != nil {
		return nil, err
	}

	connect := cmp.Or(e.download.Connect, time.Minute)
	transport := &http.Transport{
		Proxy:               http.ProxyFromEnvironment,
		DialContext:         (&net.Dialer{Timeout: connect}).DialContext,
		TLSHandshakeTimeout: connect,
		DisableKeepAlives:   true,
	}

	answer, err := (&http.Client{Transport: transport, CheckRedirect: checkRedirect}).Do(request)
	if err != nil {
		if ctx.Err() != nil {
			err = context.Cause(ctx)
		}
		return nil, i18n.Errorf("get %s: %w", u.Redacted(), err)
	}

	if answer.StatusCode != http.StatusOK {
		return nil, errors.Join(i18n.Errorf("%s answers %s", u.Redacted(), answer.Status), answer.Body.Close())
	}

	return answer.Body, nil
}

// checkRedirect allows up to ten redirects, but none from https to http.
func checkRedirect(next *http.Request, before []*http.Request) error {
	if len(before) >= 10 {
		return i18n.Errorf("more than ten redirections")
	}
	if before[0].URL.Scheme == "https" && next.URL.Scheme != "https" {
		return i18n.Errorf("redirection to %s, which is not encrypted", next.URL.Redacted())
	}

	return nil
}

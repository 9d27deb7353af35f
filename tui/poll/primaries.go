package poll

import (
	"context"
	"crypto/tls"
	"net/http"
	"slices"
	"sync"
	"time"
)

// checkTimeout limits the check of a member, which this computer may be unable to reach.
const checkTimeout = 2 * time.Second

// Primaries requests the primary_check of some instances, by path, and returns the sorted paths that answer 200.
func Primaries(ctx context.Context, checks map[string]string) (paths []string) {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()

	var mu sync.Mutex
	var pending sync.WaitGroup
	for path, url := range checks {
		pending.Go(func() {
			if isPrimary(ctx, url) {
				mu.Lock()
				defer mu.Unlock()
				paths = append(paths, path)
			}
		})
	}

	pending.Wait()
	slices.Sort(paths)

	return paths
}

func isPrimary(ctx context.Context, url string) bool {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return false
	}

	// Members have self-signed certificates.
	transport := &http.Transport{DisableKeepAlives: true, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}
	response, err := transport.RoundTrip(request)
	if err != nil {
		return false
	}
	defer response.Body.Close()

	return response.StatusCode == http.StatusOK
}

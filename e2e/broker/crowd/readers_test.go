//go:build e2e && unix

package crowd_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/roboconf/workbench/runtime/api"
)

// reader is a client of the port, with a session and connections of its own.
type reader struct {
	address, secret string
	client          http.Client
	news            chan struct{} // signals that a value has arrived

	mu       sync.Mutex
	since    map[string]time.Time // of the state of each instance, as the reader shows it
	delays   []time.Duration      // from changes of state to their arrival
	timeline [][]uint64           // the numbers of the entries of each update
	limit    int                  // of the timeline; 0 without one
	picture  json.RawMessage
	revision uint64 // of the last event; 0 for a console
}

// request passes on the values of a response.
func request[V any](ctx context.Context, r *reader, method, path, body string, take func(V) error) error {
	req, err := http.NewRequestWithContext(ctx, method, r.address+path, strings.NewReader(body))
	if err != nil {
		return err
	}

	req.Header.Set("Authorization", "Bearer "+r.secret)

	response, err := r.client.Do(req)
	if err != nil {
		return err
	}
	defer response.Body.Close()

	if response.StatusCode != http.StatusOK {
		text, _ := io.ReadAll(response.Body)
		return fmt.Errorf("%s: %s", path, text)
	}

	for values := json.NewDecoder(response.Body); err == nil && values.More(); {
		var v V
		if err = values.Decode(&v); err == nil {
			r.mu.Lock()
			if err = take(v); len(r.news) == 0 {
				r.news <- struct{}{}
			}
			r.mu.Unlock()
		}
	}

	return err
}

func logIn(ctx context.Context, token api.Credential) (*reader, error) {
	r := &reader{address: token.Address, secret: token.Secret, since: map[string]time.Time{}}
	r.news = make(chan struct{}, 1)
	r.client.Transport = &http.Transport{MaxIdleConnsPerHost: 6}

	body := fmt.Sprintf(`{"secret": %q}`, token.Secret)
	return r, request(ctx, r, http.MethodPost, "/v1/session", body, func(session api.Credential) error {
		r.secret = session.Secret
		return nil
	})
}

func (r *reader) show(path string, since time.Time) {
	if old, known := r.since[path]; known && since.After(old) {
		r.delays = append(r.delays, time.Since(since))
	}
	r.since[path] = since
}

// followEvents reads each event and the state, as the workbench and scripts do. It fails at a gap.
func (r *reader) followEvents(ctx context.Context, _ int) error {
	type update struct { // less than api.Update, because the readers share the cores with the manager
		Rev   uint64
		State *struct {
			Statuses []struct {
				Path  string
				Since time.Time
			}
		}
	}

	return request(ctx, r, http.MethodGet, "/v1/events?state=true&each=true", "", func(u update) error {
		if u.State != nil {
			for _, s := range u.State.Statuses {
				r.show(s.Path, s.Since)
			}
		} else if u.Rev != r.revision+1 {
			return fmt.Errorf("the event %d follows %d", u.Rev, r.revision)
		}

		if u.State == nil || r.revision == 0 {
			r.revision = u.Rev
		}

		return nil
	})
}

// tabs are the views that the consoles show, in turn.
var tabs = []struct {
	picture bool
	page    string
	limit   int
}{
	{picture: true},
	{picture: true, page: "view=instance&path=/vm7/page"},
	{page: "view=applications"},
	{limit: 500},
	{limit: 8000},
}

// followConsole sends the requests of server/console/assets/connection.js. Each second console is French.
func (r *reader) followConsole(ctx context.Context, number int) error {
	tab := tabs[number%len(tabs)]
	locale := []string{"?lang=en&", "?lang=fr&"}[number%2]
	var work sync.WaitGroup
	ctx, cancel := context.WithCancelCause(ctx)
	page := make(chan struct{}, 1)
	picture := make(chan struct{}, 1)

	work.Go(func() { cancel(r.reload(ctx, page, "/v1/console/page"+locale+tab.page, new(json.RawMessage))) })
	work.Go(func() { cancel(r.reload(ctx, picture, "/v1/picture", &r.picture)) })

	path := "/v1/console/updates" + locale
	if tab.limit > 0 {
		path += fmt.Sprint("journal=timeline&limit=", tab.limit)
	}

	cancel(request(ctx, r, http.MethodGet, path, "", func(u api.ConsoleUpdate) error {
		if tab.page != "" && len(page) == 0 {
			page <- struct{}{}
		}
		if tab.picture && u.Model && len(picture) == 0 {
			picture <- struct{}{}
		}

		for _, row := range u.Rows {
			r.show(row.Path, row.Since)
		}

		var numbers []uint64
		for _, e := range u.Entries {
			numbers = append(numbers, e.Seq)
		}

		r.timeline = append(r.timeline, numbers)
		r.limit = tab.limit
		return nil
	}))

	work.Wait()
	return context.Cause(ctx)
}

// reload gets a value whenever it is outdated, at the highest rate of the console.
func (r *reader) reload(ctx context.Context, outdated <-chan struct{}, path string, into *json.RawMessage) (err error) {
	rate := time.NewTicker(250 * time.Millisecond)
	defer rate.Stop()

	for err == nil {
		select {
		case <-ctx.Done():
			return nil
		case <-outdated:
		}

		err = request(ctx, r, http.MethodGet, path, "", func(v json.RawMessage) error {
			*into = v
			return nil
		})

		<-rate.C
	}

	return err
}

// compare returns an error unless the reader has the state and the timeline of the manager. An update that fills a
// timeline leaves out the entries that the page would drop at once; their number is returned.
func (r *reader) compare(v api.View, timeline []uint64) (beyondLimit int, _ error) {
	r.mu.Lock()
	defer r.mu.Unlock()

	for _, s := range v.App.Statuses {
		if since, known := r.since[s.Path]; !known || !since.Equal(s.Since) {
			return 0, fmt.Errorf("%s has the state of %v, want %v", s.Path, since, s.Since)
		}
	}

	if r.revision != 0 && r.revision < v.Revision {
		return 0, fmt.Errorf("the last %d events are missing", v.Revision-r.revision)
	}

	if last := v.App.Statuses[len(v.App.Statuses)-1].Path; r.picture != nil &&
		!strings.Contains(string(r.picture), last) {
		return 0, fmt.Errorf("the picture lacks %s", last)
	}

	if r.limit == 0 {
		return 0, nil
	}

	for _, got := range r.timeline {
		if len(got) == r.limit {
			older, _ := slices.BinarySearch(timeline, got[0])
			beyondLimit += older
			timeline = timeline[older:]
		}

		if len(got) > len(timeline) || !slices.Equal(got, timeline[:len(got)]) {
			return 0, fmt.Errorf("the entries from %d on differ from the history", got[0])
		}

		timeline = timeline[len(got):]
	}

	if len(timeline) > 0 {
		return 0, fmt.Errorf("the last %d entries are missing", len(timeline))
	}

	return beyondLimit, nil
}

// Package loadrun measures what the services of a lab need under a load of HTTP requests.
package loadrun

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/net/http/httpguts"

	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/properties"
	"github.com/roboconf/workbench/model/scalar"
	"github.com/roboconf/workbench/model/textfile"
)

// Description describes the load of a test.
type Description struct {
	Requests []Request
	// Rate is the number of requests per second. If it is 0, the load rises until the lab is saturated.
	Rate float64
	// Duration is how long the figures are collected.
	Duration time.Duration
	// Service is the service whose published port gets the requests. "" stands for the address of the application.
	Service string
}

// Request is one kind of request in a load.
type Request struct {
	Method string
	Path   string // with its query
	Header http.Header
	Body   string
	Weight int // how often it is sent, compared with the other requests
}

// DefaultDuration is the Duration of a description that gives none.
const DefaultDuration = 20 * time.Second

// These are the limits of a description.
const (
	minDuration, maxDuration = 2 * time.Second, time.Hour
	minRate, maxRate         = 1, 100_000
	maxWeight                = 1000
)

var (
	readingMethods = []string{http.MethodGet, http.MethodHead, http.MethodOptions}
	writingMethods = []string{http.MethodPost, http.MethodPut, http.MethodPatch, http.MethodDelete}
)

// Default returns the description that requests the home page.
func Default() Description {
	home := Request{Method: http.MethodGet, Path: "/", Header: http.Header{}, Weight: 1}
	return Description{Requests: []Request{home}, Duration: DefaultDuration}
}

// Writes reports whether the method of a request usually changes data.
func (r Request) Writes() bool { return !slices.Contains(readingMethods, r.Method) }

// String returns the method and the path, without the query, because that may hold a secret.
func (r Request) String() string {
	path, _, _ := strings.Cut(r.Path, "?")
	return r.Method + " " + path
}

// Summary returns a line for each request, with its share of the load if there are several.
func (d Description) Summary() (lines []string) {
	if len(d.Requests) == 1 {
		return []string{d.Requests[0].String()}
	}

	total := 0
	for _, r := range d.Requests {
		total += r.Weight
	}

	for _, r := range d.Requests {
		lines = append(lines, fmt.Sprintf("%s (%.0f%%)", r, 100*float64(r.Weight)/float64(total)))
	}

	return lines
}

// WriteWarning returns a warning about the requests that write, or "" if there are none.
func (d Description) WriteWarning() i18n.Text {
	var writing []string
	for _, r := range d.Requests {
		if r.Writes() {
			writing = append(writing, r.String())
		}
	}

	if writing == nil {
		return ""
	}

	return i18n.Textf("the test changes the data of the lab, with many requests for %s", strings.Join(writing, ", "))
}

// Check returns an error if a description has no request, or a figure that is out of range.
func (d Description) Check() error {
	switch {
	case len(d.Requests) == 0:
		return i18n.Errorf("there is no request; name a path, such as /")
	case d.Duration < minDuration || d.Duration > maxDuration:
		return i18n.Errorf("the duration must be between 2 seconds and 1 hour")
	case d.Rate != 0 && !(d.Rate >= minRate && d.Rate <= maxRate):
		return i18n.Errorf("the rate must be between %d and %d requests a second", minRate, maxRate)
	}

	return nil
}

// ParseRequests parses a list of paths, such as "/ /about POST /notes". A path without a method gets defaultMethod.
func ParseRequests(text, defaultMethod string) (requests []Request, err error) {
	if _, err := ParseMethod(defaultMethod); err != nil {
		return nil, err
	}

	method := ""
	for word := range strings.FieldsSeq(text) {
		if named, err := ParseMethod(word); err == nil && method == "" {
			method = named
			continue
		}

		if err := checkPath(word); err != nil {
			return nil, err
		}

		method = cmp.Or(method, strings.ToUpper(defaultMethod))
		requests = append(requests, Request{Method: method, Path: word, Header: http.Header{}, Weight: 1})
		method = ""
	}

	if method != "" {
		return nil, i18n.Errorf("%s needs a path, such as %s /notes", method, method)
	}

	return requests, nil
}

// ParseMethod returns an HTTP method in upper case.
func ParseMethod(text string) (string, error) {
	all := slices.Concat(readingMethods, writingMethods)
	if method := strings.ToUpper(text); slices.Contains(all, method) {
		return method, nil
	}

	return "", i18n.Errorf("%q is not one of the methods %s", text, strings.Join(all, ", "))
}

// checkPath returns an error unless a text is a path, which cannot name a host.
func checkPath(text string) error {
	if strings.Contains(text, "://") && !strings.HasPrefix(text, "/") || strings.HasPrefix(text, "//") {
		return i18n.Errorf("%q names a host, but load only goes to your lab; give a path, such as /notes", text)
	}

	if _, err := url.Parse("http://lab" + text); err != nil || !strings.HasPrefix(text, "/") {
		return i18n.Errorf("%q is not a path, such as /notes", text)
	}

	return nil
}

// SetHeader sets a header of a request.
func (r *Request) SetHeader(name, value string) error {
	name = strings.TrimSpace(name)
	if !httpguts.ValidHeaderFieldName(name) || !httpguts.ValidHeaderFieldValue(value) {
		return i18n.Errorf("the header %q has an invalid name or value", name)
	}

	r.Header.Set(name, strings.TrimSpace(value))
	return nil
}

// headers returns the headers to send. A body without a content type is sent as JSON or as a form.
func (r Request) headers() http.Header {
	all := r.Header.Clone()
	switch {
	case r.Body == "" || all.Get("Content-Type") != "":
	case json.Valid([]byte(r.Body)):
		all.Set("Content-Type", "application/json")
	default:
		all.Set("Content-Type", "application/x-www-form-urlencoded")
	}

	return all
}

// Read returns the description in the load file of an application. Without that file, it returns Default and false.
func Read(files fs.FS) (d Description, found bool, err error) {
	text, _, err := textfile.Read(files, config.LoadFile)
	if errors.Is(err, fs.ErrNotExist) {
		return Default(), false, nil
	} else if err != nil {
		return d, false, i18n.Errorf("read %s: %w", config.LoadFile, err)
	}

	d, err = Parse(config.LoadFile, text)
	return d, true, err
}

// Parse parses the text of a load file. Errors begin with the name of the file and a line.
func Parse(name, text string) (Description, error) {
	file := properties.Parse(text)
	if err := file.Err(); err != nil {
		return Description{}, i18n.Errorf("%s: %w", name, err)
	}

	p := parser{Description: Description{Duration: DefaultDuration}, indexes: map[string]int{}}
	for _, read := range []func(key, value string) error{p.readRequest, p.readSetting, p.readDetail} {
		for _, e := range file.Entries {
			if err := read(e.Key, e.Value); err != nil {
				line := 1 + strings.Count(text[:e.KeySpan.Start], "\n")
				return Description{}, i18n.Errorf("%s:%d: %w", name, line, err)
			}
		}
	}

	if len(p.Requests) == 0 {
		return Description{}, i18n.Errorf("%s: there is no request; add a line such as request.home = GET /", name)
	}

	if err := p.Check(); err != nil {
		return Description{}, i18n.Errorf("%s: %w", name, err)
	}

	return p.Description, nil
}

// parser reads a load file in three passes, so that the order of its lines does not matter.
type parser struct {
	Description
	indexes map[string]int // of the requests, by name
}

// splitKey splits a key of the form request.NAME or request.NAME.DETAIL.
func splitKey(key string) (name, detail string, isRequest bool) {
	rest, isRequest := strings.CutPrefix(key, "request.")
	name, detail, _ = strings.Cut(rest, ".")

	return name, detail, isRequest
}

// readRequest reads a line request.NAME, and ignores any other.
func (p *parser) readRequest(key, value string) error {
	name, detail, isRequest := splitKey(key)
	if !isRequest || detail != "" {
		return nil
	}

	if _, exists := p.indexes[name]; exists {
		return i18n.Errorf("%s is set twice; give each request its own name", key)
	}

	requests, err := ParseRequests(value, http.MethodGet)
	if err != nil {
		return err
	}

	if len(requests) != 1 {
		return i18n.Errorf("%s needs one method and one path, such as GET /notes", key)
	}

	p.indexes[name] = len(p.Requests)
	p.Requests = append(p.Requests, requests[0])

	return nil
}

// readSetting reads a line that applies to all requests, and ignores those of single requests.
func (p *parser) readSetting(key, value string) (err error) {
	if _, _, isRequest := splitKey(key); isRequest {
		return nil
	}

	if header, ok := strings.CutPrefix(key, "header."); ok {
		return p.SetHeader(header, value)
	}

	switch key {
	case "rate":
		p.Rate, err = ParseRate(value)
	case "duration":
		if p.Duration, err = scalar.Duration(value); err != nil {
			err = i18n.Errorf("%q is not a duration, such as 30s", value)
		}
	case "service":
		p.Service = value
	default:
		err = i18n.Errorf("unknown key %s; use request.NAME, header.NAME, rate, duration or service", key)
	}

	return err
}

// SetHeader sets a header of all requests.
func (d *Description) SetHeader(name, value string) error {
	for k := range d.Requests {
		if err := d.Requests[k].SetHeader(name, value); err != nil {
			return err
		}
	}

	return nil
}

// readDetail reads a line request.NAME.DETAIL, and ignores any other.
func (p *parser) readDetail(key, value string) error {
	name, detail, isRequest := splitKey(key)
	if !isRequest || detail == "" {
		return nil
	}

	index, exists := p.indexes[name]
	if !exists {
		return i18n.Errorf("%s needs a line such as request.%s = GET /", key, name)
	}

	r := &p.Requests[index]
	if header, ok := strings.CutPrefix(detail, "header."); ok {
		return r.SetHeader(header, value)
	}

	switch detail {
	case "body":
		r.Body = value
	case "weight":
		weight, err := strconv.Atoi(value)
		if err != nil || weight < 1 || weight > maxWeight {
			return i18n.Errorf("a weight must be a whole number between 1 and %d", maxWeight)
		}

		r.Weight = weight
	default:
		return i18n.Errorf("unknown key %s; a request has a weight, a body and header.NAME", key)
	}

	return nil
}

// ParseRate parses a number of requests per second, such as "500" or "500/s".
func ParseRate(text string) (float64, error) {
	const highest = 1e9

	rate, err := strconv.ParseFloat(strings.TrimSuffix(strings.TrimSpace(text), "/s"), 64)
	if isValid := err == nil && rate > 0 && rate <= highest; !isValid {
		return 0, i18n.Errorf("%q is not a number of requests a second, such as 500", text)
	}

	return rate, nil
}

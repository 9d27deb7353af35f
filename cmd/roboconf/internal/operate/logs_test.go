package operate

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/names/namestest"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/outputlog"
)

// testLog is the log of a manager, which gets further lines just before a client begins to follow it.
type testLog struct {
	file    string
	log     *outputlog.Log
	isOlder bool
	count   int
}

// add adds a line for each path. The text of a line is its number, and line N was printed 60-N minutes ago.
func (l *testLog) add(paths string) {
	for path := range strings.FieldsSeq(paths) {
		l.count++
		at := time.Now().Add(time.Duration(l.count-60) * time.Minute)
		l.log.Add(outputlog.Piece{LogLine: api.LogLine{Time: at, Path: path, Text: fmt.Sprint(l.count)}})
	}

	l.log.Sync()
}

func (l *testLog) stream(_ context.Context, q api.LogQuery, take func(api.LogLine) error) error {
	if l.isOlder && (q.Tail != 0 || q.Except != nil || !q.Since.IsZero() || !q.Until.IsZero()) {
		return api.ErrBadRequest
	}

	if q.Follow {
		l.add("/web1/web /lb/haproxy /web1/web /web1/web") // 10 to 13
	}

	c := outputlog.Cursor{Path: q.Path, After: q.After, Matches: q.Matches}
	return c.ReadLast(l.file, q.Tail, take)
}

func TestLogsSelectTheSameLinesFromEveryManager(t *testing.T) {
	st := namestest.Status(`/lb /lb/haproxy:HAProxy /web1 /web1/web:Web /web2 /web2/web:Web
		/job /job/release:Release:job`)
	st.Name = "shop"

	for _, c := range []struct {
		words string
		flags logsOptions
		want  string
	}{
		{"", logsOptions{}, "1 2 3 4 5 6 7 8 9"},
		{"web", logsOptions{}, "2 3 5 7 9"},
		{"release haproxy", logsOptions{}, "1 4 8"},
		{"web-2", logsOptions{}, "3 9"},
		{"/web1 /job", logsOptions{}, "1 2 7"},
		{"migrate", logsOptions{}, "6"}, // a rollback has removed this job
		{"", logsOptions{tail: "1"}, "1 6 8 9"},
		{"web haproxy", logsOptions{tail: "3"}, "4 5 7 8 9"},
		{"web", logsOptions{tail: "0"}, ""},
		{"web", logsOptions{since: "55m"}, "5 7 9"},
		{"web", logsOptions{until: "55m", tail: "2"}, "3 5"},
		{"web", logsOptions{tail: "1", follow: true}, "9 10 12 13"},
		{"haproxy", logsOptions{tail: "0", follow: true}, "11"},
		{"web", logsOptions{since: "50m", tail: "1", follow: true}, "10 12 13"},
		{"web", logsOptions{until: "57m", follow: true}, "2 3"},
		{
			"web wbe",
			logsOptions{follow: true},
			`shop has no service "wbe". Did you mean web? Services: haproxy, web, release`,
		},
	} {
		for _, isOlder := range []bool{false, true} {
			synctest.Test(t, func(t *testing.T) {
				got := readTestLog(t, st, strings.Fields(c.words), c.flags, isOlder)
				if got != c.want {
					t.Errorf("logs %s with %+v, older manager %t: got %q, want %q",
						c.words, c.flags, isOlder, got, c.want)
				}
			})
		}
	}
}

// readTestLog returns the texts of the lines that a command prints, or its error.
func readTestLog(t *testing.T, st api.Status, words []string, o logsOptions, isOlder bool) string {
	t.Helper()

	file := filepath.Join(t.TempDir(), "log")
	log, err := outputlog.Open(file, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()

	manager := &testLog{file: file, log: log, isOlder: isOlder}
	manager.add("/job/release /web1/web /web2/web /lb/haproxy /web1-surge/web")
	manager.add("/new/migrate /web1/web /lb/haproxy /web2/web")

	o.tail = cmp.Or(o.tail, "all")
	r, err := o.reader(time.Now())
	if err != nil {
		t.Fatal(err)
	}

	var printed []string
	r.selection = selectLogs(st, api.Status{}, words)
	r.stream = manager.stream
	r.print = func(l api.LogLine) error {
		printed = append(printed, l.Text)
		return nil
	}

	if err := r.read(t.Context()); err != nil {
		return err.Error()
	}

	return strings.Join(printed, " ")
}

func TestLogTimes(t *testing.T) {
	now := time.Date(2030, 1, 31, 15, 0, 0, 0, time.FixedZone("", 3600))

	for text, want := range map[string]string{
		"10m": "01-31 13:50", "1d2h": "01-30 12:00", "14:30": "01-31 13:30", "2030-01-02": "01-01 23:00",
		"2030-01-02T08:00:00": "01-02 07:00", "2030-01-02T08:00:00.250Z": "01-02 08:00", "1893456000": "01-01 00:00",
		"10": "", "yesterday": "", "-5m": "", "25:00": "",
	} {
		got, err := parseLogTime("--since", text, now)
		if (err != nil) != (want == "") || (err == nil && got.UTC().Format("01-02 15:04") != want) {
			t.Errorf("%s: got %v, %v; want %q", text, got, err, want)
		}
	}
}

func TestLogLinesStartWithTheirReplica(t *testing.T) {
	st := namestest.Status(`/lb /lb/haproxy:HAProxy /web1 /web1/web:Web /web2 /web2/web:Web`)

	var out strings.Builder
	p := newLogPrinter(cli.Streams{Out: &out}, logsOptions{format: "text"})
	p.showsServices = true
	p.alignFor(selectLogs(st, api.Status{}, nil), st)

	for _, path := range []string{"/web2/web", "/lb/haproxy", "/web1-surge/web"} {
		if err := p.print(api.LogLine{Path: path, Text: "text"}); err != nil {
			t.Fatal(err)
		}
	}

	if want := "web-2   | text\nhaproxy | text\nweb     | text\n"; out.String() != want {
		t.Errorf("got\n%swant\n%s", &out, want)
	}
}

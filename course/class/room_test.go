package class

import (
	"encoding/json"
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"
	"unicode"
)

var morning = time.Date(2030, 1, 1, 9, 0, 0, 0, time.UTC)

func newRoom() Room { return Room{Code: codeAt("127.0.0.1:17460"), Exercises: []string{"a", "b", "c"}} }

func joining(key, name string) Request {
	return Record{Membership: Membership{Key: key, Name: name, Code: newRoom().Code}}.Request(newRoom().Exercises)
}

func TestRefusalsChangeNothing(t *testing.T) {
	for i, c := range []struct {
		want   Verdict
		change func(*Request)
	}{
		{OtherVersion, func(q *Request) { q.Version++ }},
		{WrongCode, func(q *Request) { q.Secret++ }},
		{OtherCourse, func(q *Request) {
			q.Results[0].Exercise = "x"
			q.Results[1].Exercise = "y"
		}},
		{Invalid, func(q *Request) { q.Name = strings.Repeat("a", MaxName+1) }},
		{Invalid, func(q *Request) { q.Seconds = -1 }},
		{Invalid, func(q *Request) { q.Results[0].Hints = 1000 }},
		{Invalid, func(q *Request) { q.Token = "" }},
		{Removed, func(q *Request) {
			q.Kind = Report
			q.Token = digest(q.Token)
		}}, // the stored ID is no token
		{Accepted, func(q *Request) {
			q.Kind = Leave
			q.Token = digest(q.Token)
		}},
	} {
		room := newRoom()
		q := joining("1", "Ann")
		room.Receive(morning, q)

		before := room
		c.change(&q)
		if got := room.Receive(morning.Add(time.Hour), q); got.Verdict != c.want || !reflect.DeepEqual(room, before) {
			t.Errorf("%d: %+v, %+v", i, got, room)
		}
	}
}

func TestNamesakesGetRowsUntilTheClassIsFull(t *testing.T) {
	room := newRoom()
	for _, c := range [][3]string{
		{"1", "Ann", "Ann"}, {"2", "ann", "ann (2)"}, {"3", "Ann (2)", "Ann (2) (2)"}, {"1", "ANN", "ANN"},
	} {
		if got := room.Receive(morning, joining(c[0], c[1])).Label; got != c[2] {
			t.Errorf("%q: %s", c, got)
		}
	}

	for i := range MaxStudents + 1 {
		got := room.Receive(morning, joining(fmt.Sprint(i), fmt.Sprint(i)))
		if (got.Verdict == Full) != (i == MaxStudents) {
			t.Fatal(i, got)
		}
	}
}

func TestTimeOnAStepIgnoresTheClockOfTheStudent(t *testing.T) {
	room := newRoom()
	now := morning
	own := morning.AddDate(-20, 0, 0)
	r := Record{Membership: Membership{Name: "Ann", Code: room.Code, Heard: own}, Ticked: own}
	work := func(d time.Duration, state State, spent time.Duration) {
		t.Helper()

		for range d / Heartbeat {
			now, own = now.Add(Heartbeat), own.Add(Heartbeat)
			r.Tick(own)
			r.ApplyReply(own, room.Receive(now, r.Request(room.Exercises)))
		}

		if got := room.Rows(now, ByTime)[0]; got.State != state || got.For != spent {
			t.Fatalf("%s for %s", got.State, got.For)
		}
	}

	r.Move(Position{"a", 1, 2})
	work(time.Minute, Working, time.Minute)
	own = own.Add(-time.Hour)
	work(4*time.Minute+Heartbeat, Stuck, 5*time.Minute)
	now, own = now.Add(time.Hour), own.Add(time.Hour) // the lid is closed
	work(0, Away, time.Hour)
	work(Heartbeat, Stuck, 5*time.Minute)
	r.Move(Position{"a", 2, 2})
	work(Heartbeat, Working, Heartbeat)
	r.Note(Result{Exercise: "a", Solved: true})
	work(Heartbeat, Idle, 2*Heartbeat)
	r.Note(Result{Exercise: "b", Solved: true})
	r.Note(Result{Exercise: "c", Skipped: true})
	work(Heartbeat, Finished, 3*Heartbeat)
	r.Tick(own.Add(forgetAfter + 1))
	if r.Joined() {
		t.Error("the membership never ends")
	}
}

func TestNamesStayText(t *testing.T) {
	for typed, want := range map[string]string{
		" Zoé\r\n\tN'Diaye ": "Zoé N'Diaye", "\x1b[2JAnn\a\u009b": "[2JAnn", "\u202eAnn\u2066\u200b\xff": "Ann",
		"山田\u3000太郎": "山田 太郎", "\u3164": "", "--": "",
		"\u0301e" + strings.Repeat("\u0301", 99): "e\u0301\u0301\u0301",
	} {
		if got, err := ParseName(typed); got != want || (err != nil) != (want == "") {
			t.Errorf("%q: %q, %v", typed, got, err)
		}
	}
}

func TestOtherVersionsAndSizes(t *testing.T) {
	const newer = `{"version":2,"name":[],"verdict":{}}` + "\n"
	room := newRoom()
	if q, err := ReadRequest(strings.NewReader(newer)); err != nil || room.Receive(morning, q).Verdict != OtherVersion {
		t.Error(q, err)
	}

	if r, err := ReadReply(strings.NewReader(newer)); err != nil || r.Verdict != OtherVersion {
		t.Error(r, err)
	}

	if _, err := ReadRequest(strings.NewReader(strings.Repeat(" ", MaxMessage) + newer)); err == nil {
		t.Error("a message of any size is read")
	}
}

// The same bytes are read as a request, a reply, and both stored formats.
func FuzzDecoders(f *testing.F) {
	room := newRoom()
	q := joining("1", "Ann\x1b")
	reply := room.Receive(morning, q)
	for _, seed := range []any{q, reply, room, Record{Membership: Membership{Code: room.Code}}} {
		text, _ := json.Marshal(seed)
		f.Add(string(text))
	}

	f.Fuzz(func(t *testing.T, text string) {
		room := newRoom()
		record := Record{}
		_ = json.Unmarshal([]byte(text), &room)
		_ = json.Unmarshal([]byte(text), &record)

		q, _ := ReadRequest(strings.NewReader(text + "\n"))
		room.Receive(morning, q)
		room.Receive(morning, record.Request(room.Exercises))

		reply, _ := ReadReply(strings.NewReader(text + "\n"))
		shown := reply.Label + reply.Course
		for _, row := range room.Rows(morning, ByTime) {
			shown += row.Name
		}

		if strings.ContainsFunc(shown, func(r rune) bool { return !unicode.IsPrint(r) }) {
			t.Fatalf("%q", shown)
		}
	})
}

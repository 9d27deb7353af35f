package hostport

import (
	"cmp"
	"net"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/model"
)

// request parses "PATH PORT".
func request(text string) Request {
	path, item, _ := strings.Cut(text, " ")
	p, _ := model.ParsePublishedPort(item)
	return Request{path, p}
}

const usual, fixed = "/a 8000-8002:80", "/a 8000:80"

// holder parses "PATH PORT" for a machine that leaves; instead of a path, "lab" or "stopped" is another deployment.
func holder(text string) Holder {
	r := request(text)
	h := Holder{PublishedPort: r.WithHostPort(r.Host), Name: "a lab", Stopped: r.Path == "stopped"}
	if strings.HasPrefix(r.Path, "/") {
		h.Path = r.Path
		h.Leaves = true
	}

	return h
}

func kept(text string, port uint16) Assignments { return Assignments{request(text).toAssignment(port)} }

type ports = []uint16

var cases = map[string]struct {
	requests, holder         string
	programs, reserved, want ports
	kept                     Assignments
	free                     bool
	says                     string
}{
	"usual": {requests: usual, reserved: ports{8000}, want: ports{8000}},
	"busy": {
		requests: usual, holder: "lab 8000:80", want: ports{8001},
		says: "is published on port 8001, because port 8000 is in use by a lab",
	},
	"stopped":         {requests: usual, holder: "stopped 8000:80", want: ports{8001}},
	"all addresses":   {requests: usual, holder: "lab 0.0.0.0:8000:80", want: ports{8001}},
	"other address":   {requests: usual, holder: "lab 127.0.0.2:8000:80", want: ports{8000}},
	"other protocol":  {requests: usual, holder: "lab 8000:80/udp", want: ports{8000}},
	"reserved":        {requests: usual, programs: ports{8000}, reserved: ports{8001}, want: ports{8002}},
	"only reserved":   {requests: usual, programs: ports{8000, 8002}, reserved: ports{8001}, want: ports{8001}},
	"after down":      {requests: usual, kept: kept(usual, 8002), want: ports{8002}, says: "keeps port 8002 instead"},
	"kept is busy":    {requests: usual, kept: kept(usual, 8002), programs: ports{8002}, want: ports{8000}},
	"replaced":        {requests: usual, holder: "/a 8001:80", programs: ports{8001}, want: ports{8001}},
	"renamed":         {requests: "/b 8000-8002:80", holder: "/a 8002:80", kept: kept(usual, 8002), want: ports{8002}},
	"fixed first":     {requests: usual + ",/b 8000:81,/c 8000-8002:80", want: ports{8000, 8001, 8002}},
	"one more":        {requests: "/a 8000-8002:81," + usual, holder: "/a 8000:80", want: ports{8000, 8001}},
	"full":            {requests: usual, programs: ports{8000, 8001, 8002}, want: ports{0}, says: "ports 8000 to 8002"},
	"last port":       {requests: "/a 65535:80", programs: ports{65535}, free: true, want: ports{0}},
	"fixed":           {requests: fixed, programs: ports{8000}, want: ports{0}, says: "in use by another program"},
	"fixed twice":     {requests: fixed + ",/b 8000:81", want: ports{8000, 0}, says: "in use by /a, so /b"},
	"both families":   {requests: "/a 0.0.0.0:80:80,/a [::]:80:80", want: ports{80, 80}},
	"fixed, stopped":  {requests: fixed, holder: "stopped 8000:80", want: ports{8000}},
	"fixed, its own":  {requests: fixed, holder: "/old 8000:80", programs: ports{8000}, want: ports{8000}},
	"free":            {requests: fixed + ",/b 8001:80", programs: ports{8000}, free: true, want: ports{8002, 8001}},
	"privileged":      {requests: "/a 80:80", programs: ports{80}, free: true, want: ports{8080}},
	"moved, replaced": {requests: fixed, holder: "/a 8005:80", kept: kept(fixed, 8005), want: ports{8005}},
	"moved, busy":     {requests: fixed, programs: ports{8000}, kept: kept(fixed, 8005), want: ports{8005}},
	"moved, free":     {requests: fixed, kept: kept(fixed, 8005), want: ports{8000}},
}

func TestChoose(t *testing.T) {
	for name, c := range cases {
		h := Host{Kept: c.kept, Reserved: c.reserved, Holders: []Holder{holder(c.holder)}}
		h.Listens = func(p model.PublishedPort) bool { return slices.Contains(c.programs, p.Host) }

		var requests []Request
		for text := range strings.SplitSeq(c.requests, ",") {
			requests = append(requests, request(text))
		}

		got := ports{}
		said := ""
		for _, one := range h.Choose(requests, func(Holder) bool { return c.free }) {
			got, said = append(got, one.Port), one.Note().String()
			if one.Port == 0 {
				said = one.Refusal().String()
			}
		}

		if !slices.Equal(got, c.want) || !strings.Contains(said, c.says) {
			t.Errorf("%s: got %v, %q; want %v, %q", name, got, said, c.want, c.says)
		}
	}
}

const format1 = `{"format":1,"apps":{"shop":[` +
	`{"path":"/a","first":8000,"last":8002,"machine":80,"protocol":"tcp","port":8001}]}}`

func TestStore(t *testing.T) {
	s := Store{t.TempDir()}
	r := request(usual)
	err := cmp.Or(os.WriteFile(s.filePath("d"), []byte(format1), 0o600),
		s.Keep("d", "blog", []Choice{{Request: r, Port: 8002}}))
	if err != nil || s.Kept("d", "shop").PortOf(r) != 8001 ||
		s.Kept("d", "blog").PortOf(r) != 8002 || len(s.Reserved()) != 2 {
		t.Fatalf("%v, %v", s.readFile(s.filePath("d")), err)
	}

	err = cmp.Or(s.Forget("d", "shop"), s.Forget("d", "blog"), s.Forget("other", "blog"))
	if files, _ := os.ReadDir(s.Dir); err != nil || len(files) > 0 {
		t.Errorf("left: %v, %v", files, err)
	}

	for text, usable := range map[string]bool{`{"for`: true, `{"format":2}`: false} {
		err := cmp.Or(os.WriteFile(s.filePath("d"), []byte(text), 0o600),
			s.Keep("d", "shop", []Choice{{Request: r, Port: 1}}))
		if (err == nil) != usable {
			t.Errorf("%s: %v", text, err)
		}
	}
}

func TestProbe(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()

	if !Listens(request("/a " + l.Addr().String() + ":80").PublishedPort) {
		t.Error("the port is taken for free")
	}

	for engine, want := range map[string]bool{
		"unix:///a.sock": true, "ssh://core@127.0.0.1:5022/a": true, "tcp://localhost:2375": true,
		"ssh://example.org": false,
	} {
		if OnThisHost(engine) != want {
			t.Errorf("%s: want %t", engine, want)
		}
	}
}

func TestPinnedPortMovesOnlyOnRequest(t *testing.T) {
	h := Host{
		Pinned:  true,
		Kept:    kept(usual, 8001),
		Listens: func(p model.PublishedPort) bool { return p.Host == 8001 },
	}

	for free, want := range map[bool]uint16{false: 0, true: 8000} {
		if c := h.Choose([]Request{request(usual)}, func(Holder) bool { return free })[0]; c.Port != want {
			t.Errorf("with free ports %t, it gets %d", free, c.Port)
		}
	}
}

func TestStoppedMachineLosesItsPort(t *testing.T) {
	for other, blocks := range map[string]bool{"lab 8001:80": true, "stopped 8001:80": false, "lab 8002:80": false} {
		own := holder("stopped 8001:80")
		own.Path = "/a"

		h := Host{Holders: []Holder{own, holder(other)}, Kept: kept(usual, 8001)}
		h.Listens = func(model.PublishedPort) bool { return false }
		if got := h.Blocker("/a"); (got != nil) != blocks {
			t.Errorf("beside %s: %v", other, got)
		}

		h.Holders[0].Leaves = true

		if c := h.Choose([]Request{request(usual)}, func(Holder) bool { return false })[0]; blocks && c.Port != 8000 {
			t.Errorf("its successor gets %d", c.Port)
		}
	}
}

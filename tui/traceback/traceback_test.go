package traceback

import (
	"slices"
	"strings"
	"testing"
	"time"
)

var project = strings.Fields(`app.py shop/views.py blog/views.py src/index.js server.go app/models/note.rb
	public/index.php
	src/main/java/org/shop/Cart.java src/main/java/org/shop/Thread.java node_modules/x/layer.js worker/app.py`)

// outputs have one error each, and these places in the project.
var outputs = map[string]struct{ places, text string }{
	"Python": {"shop/views.py:3 app.py:17", `[2026-01-02 03:04:05,000] ERROR in app: Exception on / [GET]
Traceback (most recent call last):
  File "/srv/shop/views.py", line 3, in cart
    raise ValueError("ERROR here")
ValueError: ERROR here

During handling of the above exception, another exception occurred:

Traceback (most recent call last):
  File "/opt/venv/lib/python3.13/site-packages/flask/app.py", line 1511, in wsgi_app
  File "/app/app.py", line 17, in notes
psycopg2.errors.UndefinedColumn: no column`},
	"Python syntax": {"app.py:2", "  File \"/app/app.py\", line 2\n    def (\nSyntaxError: invalid syntax"},
	"Node.js": {"src/index.js:4 src/index.js:4", `/app/src/index.js:4
  a.b
    ^

TypeError: Cannot read properties of undefined
    at file:///app/src/index.js:4:5
    at Layer.handle (/app/node_modules/express/lib/router/index.js:95:5)
    at node:internal/main:1:1`},
	"Go": {"server.go:12", `2026/01/02 03:04:05 http: panic serving 10.0.0.1:4000: boom
goroutine 7 [running]:
net/http.(*conn).serve.func1()
	net/http/server.go:1947 +0xbe
main.main.func1({0x1, 0x2})
	example.org/shop/server.go:12 +0x25
net/http.HandlerFunc.ServeHTTP()
	/usr/local/go/src/net/http/server.go:2220 +0x29`},
	"Java": {"Cart.java:9 Cart.java:30", `2026-01-02T03:04:05Z ERROR 1 --- [exec-1] o.a.c.C : it threw

java.lang.IllegalStateException: empty
	at org.shop.Cart$Item.pay(Cart.java:9) ~[app.jar]
	at java.base/java.lang.Thread.run(Thread.java:1583)
Caused by: java.io.IOException: closed
	at app//org.shop.Cart.<init>(Cart.java:30)`},
	"Ruby": {"app/models/note.rb:5 app/models/note.rb:9", `/rails/app/models/note.rb:5:in 'Note#a': no (Shop::Empty)
	from /usr/local/bundle/gems/x-1/lib/note.rb:2:in 'b'
	from app/models/note.rb:9:in '<main>'`},
	"PHP": {
		"public/index.php:3 public/index.php:7 public/index.php:3", `PHP Fatal error:  Uncaught X in /html/index.php:3
Stack trace:
#0 /var/www/html/index.php(7): f()
#1 {main}
  thrown in /var/www/html/index.php on line 3`,
	},
	"JSON":  {"", `{"level":"error","msg":"no"}`},
	"nginx": {"", `2026/01/02 03:04:05 [error] 7#7: connect() failed`},
}

func TestErrorsAndTheirPlaces(t *testing.T) {
	for name, o := range outputs {
		var s Scanner
		for range 2 { // the same one again is another error
			var places []string
			for k, line := range strings.Split(o.text, "\n") {
				role := s.Scan(line, time.Time{})
				f, named := Find(line)
				if role == Begins != (k == 0) || (named && role == None) {
					t.Errorf("%s: %q has the role %d", name, line, role)
				}

				if own := NewIndex(project).Resolve(f, "."); named && own != "" {
					places = append(places, f.Short(own))
				}
			}

			if got := strings.Join(places, " "); got != o.places {
				t.Errorf("%s: %q, want %q", name, got, o.places)
			}
		}
	}
}

func TestOrdinaryLinesAreNoErrors(t *testing.T) {
	for _, line := range []string{
		"[2026-01-02 03:04:05 +0000] [7] [INFO] Booting worker", `10.0.0.1 "GET /ERROR?x=error HTTP/1.1" 404`,
		"INFO the level is ERROR now", `level=info msg="0 errors"`, "2026/01/02 main.go:12: listening",
		"/app/app.py:3: DeprecationWarning: old", "Setting up libgpg-error0", "  indented",
		"[ALERT]    (9) : backend 'check:web1_web:0' has no server available!",
		"2026-01-02 03:04:05.102 UTC [56] FATAL:  the database system is starting up",
	} {
		if role := new(Scanner).Scan(line, time.Time{}); role != None {
			t.Errorf("%q has the role %d", line, role)
		}
	}
}

func TestFolderOfTheProgramDecides(t *testing.T) {
	for _, c := range [][3]string{
		{"/app/app.py", "worker", "worker/app.py"}, {"/app/views.py", ".", ""}, {"/app/app.py", "../other", ""},
	} {
		if got := NewIndex(project).Resolve(Frame{File: c[0]}, c[1]); got != c[2] {
			t.Errorf("%q: %q", c, got)
		}
	}
}

func FuzzOutput(f *testing.F) {
	for _, o := range outputs {
		f.Add(o.text)
	}

	index := NewIndex(project)
	f.Fuzz(func(t *testing.T, text string) {
		var s Scanner
		begun := false
		for line := range strings.SplitSeq(text, "\n") {
			role := s.Scan(line, time.Time{})
			begun = begun || role == Begins
			if role == Continues && !begun {
				t.Errorf("%q continues nothing", line)
			}

			if frame, named := Find(line); named {
				own := index.Resolve(frame, ".")
				if line[frame.Start:frame.End] == "" || frame.Line < 1 ||
					(own != "" && !slices.Contains(project, own)) {
					t.Errorf("%q: %+v is %s", line, frame, frame.Short(own))
				}
			}
		}
	})
}

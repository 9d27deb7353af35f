package cause

import (
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"
)

func findingOf(output string) Finding {
	var f Finder
	for line := range strings.SplitSeq(output, "\n") {
		f.Add(line)
	}
	return f.Finding()
}

const (
	traceback = "Traceback (most recent call last):\n  File \"/app/app.py\", line 1, in <module>\n    import x\n"
	noModule  = "ModuleNotFoundError: No module named 'x'"
	gunicorn  = "[2026-01-02 03:04:05 +0000] [7] "
	request   = "127.0.0.1 - - \"GET / HTTP/1.1\" 200 -\n"
)

func TestFinding(t *testing.T) {
	for name, c := range map[string]struct {
		output string
		want   Finding
	}{
		"nothing": {"\n \n", Finding{}},
		"Python":  {traceback + noModule, Finding{Exception, noModule}},
		"any name": {
			traceback + "KeyError: 'A'\n\nDuring handling of the above exception, another exception occurred:\n\n" +
				traceback + "django.core.exceptions.ImproperlyConfigured: Set it",
			Finding{Exception, "django.core.exceptions.ImproperlyConfigured: Set it"},
		},
		"gunicorn": {
			gunicorn + "[ERROR] Exception in worker process\n" + traceback + noModule + "\n" +
				gunicorn + "[INFO] Worker exiting (pid: 8)\n" + gunicorn +
				"[ERROR] Worker (pid:8) exited with code 3\n" +
				traceback + "gunicorn.errors.HaltServer: <HaltServer 'Worker failed to boot.' 3>\n" +
				gunicorn + "[ERROR] Shutting down: Master\n" + gunicorn + "[ERROR] Reason: Worker failed to boot.",
			Finding{Exception, noModule},
		},
		"gunicorn without the object": {
			"Failed to find attribute 'app' in 'main'.\n" + gunicorn + "[ERROR] Reason: App failed to load.",
			Finding{LastLine, "Failed to find attribute 'app' in 'main'."},
		},
		"gunicorn logs after the cause": {
			"Failed to find attribute 'app' in 'main'.\n" + gunicorn + "[INFO] Control socket listening at /app/g.ctl\n" +
				gunicorn + "[ERROR] Reason: App failed to load.",
			Finding{LastLine, "Failed to find attribute 'app' in 'main'."},
		},
		"uvicorn": {
			"ERROR:    " + traceback + "OSError: no database\n\nERROR:    Application startup failed. Exiting.",
			Finding{Exception, "OSError: no database"},
		},
		"uvicorn without the module": {
			"ERROR:    Error loading ASGI app. Could not import module \"main\".\n" +
				"INFO:     Stopping reloader process [1]",
			Finding{Logged, "ERROR: Error loading ASGI app. Could not import module \"main\"."},
		},
		"pydantic": {
			traceback + "pydantic.ValidationError: 1 validation error for Settings\nkey\n" +
				"  Field required [type=missing, input_value={'other': 'secret'}]\n    For further information visit it",
			Finding{Exception, "pydantic.ValidationError: 1 validation error for Settings: key: Field required"},
		},
		"Node.js below npm": {
			"> node .\nnode:internal/modules/cjs/loader:1228\n  throw err;\n  ^\n\nError: Cannot find module 'x'\n" +
				"Require stack:\n- /app/index.js\n    at Module._load (node:internal/modules/cjs/loader:1051:27) {\n" +
				"  code: 'MODULE_NOT_FOUND'\n}\n\nNode.js v22.1.0\nnpm error code 1\nnpm error A complete log is in /x",
			Finding{Exception, "Error: Cannot find module 'x'"},
		},
		"a logged stack": {
			"starting\nno database: Error: connect ECONNREFUSED\n    at connect (node:net:1:1)\n    at x (a.js:1:1)",
			Finding{Exception, "no database: Error: connect ECONNREFUSED"},
		},
		"npm": {
			"npm error Missing script: \"start\"\nnpm error\nnpm error To see a list of scripts, run:",
			Finding{Exception, `Missing script: "start"`},
		},
		"the shell below yarn": {
			"$ vite\n/bin/sh: 1: vite: not found\nerror Command failed with exit code 127.\ninfo Visit the manual",
			Finding{LastLine, "/bin/sh: 1: vite: not found"},
		},
		"a panic": {
			"panic: runtime error: index out of range\n[signal SIGSEGV]\n\ngoroutine 1 [running]:\n" +
				strings.Repeat("main.(*T).run(0x1, {0x2})\n\t/app/main.go:7 +0x1d\n", 30) +
				"main.main()\nexit status 2",
			Finding{Exception, "panic: runtime error: index out of range"},
		},
		"a panic in a handler": {
			"2026/01/02 03:04:05 http: panic serving 127.0.0.1:4: no page\ngoroutine 6 [running]:",
			Finding{Exception, "panic: no page"},
		},
		"log.Fatal": {
			"2026/01/02 03:04:05 error: no cache\n2026/01/02 03:04:05 open a.html: no such file",
			Finding{LastLine, "open a.html: no such file"},
		},
		"Java": {
			"Exception in thread \"main\" java.lang.IllegalStateException: no start\n\tat a.B.c(B.java:1)\n" +
				"Caused by: java.net.ConnectException: Connection refused\n" +
				strings.Repeat("\tat a.B.c(B.java:1)\n", 200) + "\t... 9 more",
			Finding{Exception, "java.net.ConnectException: Connection refused"},
		},
		"Spring Boot": {
			"APPLICATION FAILED TO START\n***\n\nDescription:\n\nFailed to configure a DataSource\n\nAction:\n\nAdd one",
			Finding{Exception, "Failed to configure a DataSource"},
		},
		"Ruby": {
			"app.rb:1:in 'Kernel#require': cannot load such file -- x (LoadError)\n\tfrom app.rb:1:in '<main>'",
			Finding{Exception, "LoadError: cannot load such file -- x"},
		},
		"PHP": {
			"[Fri Jan  2 03:04:05 2026] PHP Fatal error:  Uncaught Error: Class \"X\" not found in /app/index.php:3\n" +
				"Stack trace:\n#0 {main}\n  thrown in /app/index.php on line 3\n" + request,
			Finding{Exception, `Error: Class "X" not found in /app/index.php:3`},
		},
		"an old exception": {
			traceback + noModule + "\n" + strings.Repeat(request, 20) + "disk full", Finding{LastLine, "disk full"},
		},
		"control characters": {
			"\x1b[31mValueError: \x1b]0;title\a%s {path}\b\u202e\xff\x1b[0m\r",
			Finding{Exception, "ValueError: %s {path}���"},
		},
	} {
		if got := findingOf(c.output); got != c.want {
			t.Errorf("%s: %+v, want %+v", name, got, c.want)
		}
	}
}

func TestDatabaseProblem(t *testing.T) {
	for text, want := range map[string]DatabaseProblem{
		`pq: password authentication failed for user "shop"`:                      RefusedPassword,
		`Error: Access denied for user 'root'@'172.18.0.3' (using password: YES)`: RefusedPassword,
		`Error: Access denied for user 'shop'@'%' to database 'other'`:            NoDatabaseProblem,
		`OperationalError: (sqlite3.OperationalError) no such table: user`:        MissingTable,
		`panic: dial tcp 127.0.0.1:3306: connect: connection refused`:             NoLocalServer,
		`connection to server at "localhost" (127.0.0.1), port 5432 failed`:       NoLocalServer,
		`Error: connect ECONNREFUSED 127.0.0.1:8080`:                              NoDatabaseProblem,
	} {
		if got := (Finding{Text: text}).DatabaseProblem(); got != want {
			t.Errorf("%s: %v, want %v", text, got, want)
		}
	}
}

func TestMissingVariable(t *testing.T) {
	for text, want := range map[string]string{
		"KeyError: 'SECRET_KEY'":                                                "SECRET_KEY",
		`KeyError: key not found: "API_KEY"`:                                    "API_KEY",
		"ImproperlyConfigured: Set the SECRET_KEY environment variable":         "SECRET_KEY",
		"ImproperlyConfigured: The SECRET_KEY setting must not be empty.":       "SECRET_KEY",
		"ValidationError: 1 validation error for Settings: key: Field required": "KEY",
		"IllegalArgumentException: Could not resolve placeholder 'TOKEN' in":    "TOKEN",
		"start.sh: 3: TOKEN: parameter not set":                                 "TOKEN",
		"Error: JWT_SECRET environment variable is required":                    "JWT_SECRET",
		"$PORT must be set":                            "PORT",
		"Missing required environment variable: TOKEN": "TOKEN",
		"KeyError: 'user'":                             "",
		"ImproperlyConfigured: Error loading psycopg2": "",
		"NameError: name 'DEBUG' is not defined":       "",
		"FATAL: SSL is required":                       "",
	} {
		if got := (Finding{Text: text}).MissingVariable(); got != want {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}

func TestPortInUse(t *testing.T) {
	for line, want := range map[string]bool{
		"OSError: [Errno 98] Address already in use": true, "bind: Address in use": true, "listen EADDRINUSE": true,
		"Port 8000 was already in use.": true, "this email address is invalid": false, "name already in use": false,
	} {
		if PortInUse(line) != want {
			t.Errorf("%q is not %v", line, want)
		}
	}
}

func FuzzFinding(f *testing.F) {
	f.Add(traceback + "pydantic.ValidationError: 1 validation error for Settings\nkey\n  Field required\x1b[0m")

	f.Fuzz(func(t *testing.T, output string) {
		got := findingOf(output)
		got.MissingVariable()
		if !utf8.ValidString(got.Text) || strings.ContainsFunc(got.Text, unicode.IsControl) ||
			utf8.RuneCountInString(got.Text) > maxFindingLength+1 {
			t.Errorf("%q gives %q", output, got.Text)
		}
	})
}

package check_test

import (
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/source"
)

const (
	webSettings = "web/recipe.properties"
	webStart    = "web/scripts/start.sh"
	webTemplate = "web/templates/a.conf"
)

// checkWeb returns the findings about the component web, which has these files.
func checkWeb(files map[string]string) (fstest.MapFS, []diag.Problem) {
	fsys := recipeProject(lines(
		"vm {", "\tinstaller: target;", "\tchildren: web, db;", "}",
		"web {", "\tinstaller: script;", "\timports: db.ip;", "\texports: port = 80;", "}",
		"db {", "\tinstaller: script;", "\texports: ip, name2 = x;", "}",
	), files)

	_, found := check.Dir(fsys, load.Options{})
	return fsys, slices.DeleteFunc(found, func(p diag.Problem) bool {
		return p.On != "web" || p.Code == diag.XNeverInstantiated
	})
}

// afterFix returns a file after the first fix of a finding.
func afterFix(t *testing.T, fsys fstest.MapFS, p diag.Problem, file string) string {
	t.Helper()

	if len(p.Fixes) == 0 {
		t.Fatalf("%s has no fix", p)
	}

	text := string(fsys["graph/"+file].Data)
	edits := slices.SortedFunc(slices.Values(p.Fixes[0].Edits), func(a, b source.Edit) int {
		return b.Place.Span.Start - a.Place.Span.Start
	})
	for _, e := range edits {
		if e.Place.File == "graph/"+file {
			text = text[:e.Place.Span.Start] + e.With + text[e.Place.Span.End:]
		}
	}

	return text
}

func TestServicesWithoutFindings(t *testing.T) {
	for _, files := range []map[string]string{
		{webSettings: "run = serve"},
		{webSettings: "job = true", webStart: "migrate $db_0_ip $port"},
		{"web/scripts/run.sh": "#!/bin/sh\nhelper &\nexec serve\n"},
		{webSettings: `run = x=1; nohup serve $x ${other:-2} $PATH $db_0_ip "$ROBOCONF_DATA_DIR" \\; # comment`},
		{webSettings: "run = a & b & wait\nready = tcp $port\nreload = kill -HUP $MAINPID"},
		{webSettings: "run = nginx -c a.conf", webTemplate: "daemon off;"},
		{webSettings: "run = bash ../scripts/run.sh", "web/scripts/run.sh": "serve"},
		{webSettings: "run = serve", webStart: "nginx -t\nredis-server --version\ngunicorn -D a\ntail -f a &\n"},
		{webSettings: "run = serve", webTemplate: "$host {{port}} {{web.port}} {{db.ip}} {{db_size}}" +
			"{{instance.name}}{{#db}}{{ip}} {{cleanPath}}{{^last}},{{/last}}{{/db}}" +
			"{{#exports}}{{value}}{{/exports}}{{! x }}"},
	} {
		if _, found := checkWeb(files); len(found) > 0 {
			t.Errorf("%q: %v", files, found)
		}
	}
}

func TestServiceFindings(t *testing.T) {
	for _, c := range []struct {
		file, text string
		code       diag.Code
		fixed      string // "" if the fix is not tested
	}{
		{webSettings, "run = serve \\\n  $prot", diag.XScriptUnknownVariable, "run = serve \\\n  $port"},
		{webSettings, "run = serve $PORT", diag.XScriptUnknownVariable, "run = serve $port"},
		{webSettings, "run = a\nready = tcp ${prot}", diag.XScriptUnknownVariable, "run = a\nready = tcp ${port}"},
		{webSettings, "run = a $ROBOCONF_DATA_DRI", diag.XScriptUnknownVariable, "run = a $ROBOCONF_DATA_DIR"},
		{webSettings, "run = a\nreload = b $db_0_name2", diag.XScriptUnknownVariable, ""},
		{webSettings, "run = nohup serve &", diag.XRunInBackground, "run = nohup serve"},
		{webSettings, "run = redis --daemonize yes -x", diag.XRunInBackground, "run = redis --daemonize no -x"},
		{webSettings, "run = cd / && nginx", diag.XRunInBackground, "run = cd / && nginx -g 'daemon off;'"},
		{webSettings, "run = sudo systemctl start a", diag.XRunInBackground, ""},
		{webSettings, `run = grep a\.b`, diag.XSuspiciousValue, `run = grep a\\.b`},
		{webSettings, `run = serve 'a`, diag.XSuspiciousValue, ""},
		{webSettings, `run = "serve -v"`, diag.XPropertyQuotes, "run = serve -v"},
		{webTemplate, "{{#bd}}{{ip}}{{/bd}}", diag.XTemplateUnknownName, "{{#db}}{{ip}}{{/db}}"},
		{webTemplate, "{{#db}}{{db.pi}}{{/db}}", diag.XTemplateUnknownName, "{{#db}}{{db.ip}}{{/db}}"},
		{webTemplate, "{{#db}}", diag.XTemplateSyntax, ""},
		{webTemplate, "{{/db}}", diag.XTemplateSyntax, ""},
		{webTemplate, "{{port} {{port}}", diag.XTemplateSyntax, ""},
		{webTemplate, "{{> other}}", diag.XTemplateSyntax, ""},
		{webStart, "nginx -g 'daemon off;'", diag.XStartInForeground, ""},
	} {
		files := map[string]string{webSettings: "run = serve"}
		files[c.file] = c.text

		fsys, found := checkWeb(files)
		if len(found) != 1 || found[0].Code != c.code || found[0].Level() == diag.Hint {
			t.Errorf("%q: got %v, want %s", c.text, found, c.code)
		} else if c.fixed != "" && afterFix(t, fsys, found[0], c.file) != c.fixed {
			t.Errorf("%q becomes %q, want %q", c.text, afterFix(t, fsys, found[0], c.file), c.fixed)
		}
	}
}

func TestRunOfAJobIsAnError(t *testing.T) {
	_, found := checkWeb(map[string]string{webSettings: "job = true\nrun = migrate", webStart: ""})
	found = only(found, diag.XRunIgnored)
	if len(found) != 1 || found[0].Level() != diag.Severe {
		t.Errorf("got %v", found)
	}
}

// The folder templates/ of a recipe that is older than services may belong to another tool.
func TestTemplatesOfOtherTools(t *testing.T) {
	_, found := checkWeb(map[string]string{webStart: "j2 ../templates/a.conf", webTemplate: "{{ a | b }} {{"})
	found = only(found, diag.XTemplateSyntax, diag.XTemplateUnknownName)
	if len(found) > 0 {
		t.Errorf("got %v", found)
	}
}

func TestStartInForegroundBecomesAService(t *testing.T) {
	fix := func(start string) (string, diag.Fix) {
		fsys, found := checkWeb(map[string]string{webStart: start, "web/files/app.py": "server.serve_forever()"})
		found = only(found, diag.XStartInForeground)
		if len(found) != 1 {
			t.Fatalf("%q: got %v", start, found)
		}

		return afterFix(t, fsys, found[0], webStart), found[0].Fixes[0]
	}

	start, f := fix("#!/bin/sh\necho a\nexec python3 $ROBOCONF_FILES_DIR/app.py\n")
	if start != "#!/bin/sh\necho a\n" || len(f.Files) != 1 ||
		strings.TrimSpace(f.Files[0].Text) != "run = python3 $ROBOCONF_FILES_DIR/app.py" {
		t.Errorf("got %q and %v", start, f.Files)
	}

	_, f = fix("n=1\nsleep 86400 # a server\n")
	if len(f.Moves) != 1 || f.Moves[0].To != "graph/web/"+model.RunScript {
		t.Errorf("got %v", f)
	}
}

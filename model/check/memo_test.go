package check_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/testing/gen"
	"github.com/roboconf/workbench/internal/testing/seed"
	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/load"
)

// After each of many edits, a check with a memo finds the same problems as one without.
func TestMemoChangesNothing(t *testing.T) {
	for _, n := range seed.Sample(seed.List(t, 11, 0), 4) {
		t.Run(fmt.Sprint(n), func(t *testing.T) {
			r := rand.New(rand.NewPCG(n, 5))
			files := withRecipes(gen.Application(60, 40))

			files["commands/more.commands"] = "create Software1 as x under /machine 0\n"
			now := newMemory(files)
			o := check.Options{Memo: new(check.Memo)}
			var prev *load.Result
			for step := range 60 {
				next := now
				if step > 0 {
					next = damage(r, now)
				}

				result := load.Dir(next, load.Options{}, prev)
				got := checkFileBytes(check.With(result, next, o))
				want := checkFileBytes(check.All(load.Dir(next, load.Options{}, nil), next))
				if !slices.Equal(got, want) {
					t.Fatalf("step %d: with a memo\n%s\nwithout\n%s", step, onlyIn(got, want), onlyIn(want, got))
				}

				prev = result
				now = next
				if r.IntN(6) == 0 {
					now = newMemory(now.files) // as if files had been added
				}
			}
		})
	}
}

func checkFileBytes[T fmt.Stringer](list []T) (out []string) {
	for _, p := range list {
		out = append(out, p.String())
	}
	return out
}

func onlyIn(a, b []string) string {
	return strings.Join(slices.DeleteFunc(slices.Clone(a), func(s string) bool { return slices.Contains(b, s) }), "\n")
}

// damage makes a small random change to a file: it replaces a word, or duplicates or deletes a line.
func damage(r *rand.Rand, m *memory) *memory {
	name := m.paths[r.IntN(len(m.paths))]
	if r.IntN(3) > 0 {
		name = []string{
			"graph/part0.graph", "graph/part0.graph", "instances/model.instances", "descriptor/application.properties",
		}[r.IntN(4)]
	}

	text := m.files[name]
	l := strings.SplitAfter(text, "\n")
	k := r.IntN(len(l))
	switch r.IntN(8) {
	case 0:
		l[k] = ""
	case 1:
		l[k] += l[k]
	case 2:
		l[k] = strings.Replace(l[k], "Software", "Softwarex", 1)
	case 3:
		l[k] = strings.Replace(l[k], "x {", " {", 1)
	case 4:
		other := l[r.IntN(len(l))]
		l[k], l[r.IntN(len(l))] = other, l[k]
	case 5:
		l[k] = strings.NewReplacer("1", "2", "path", "port", "size", "zone",
			"OnMachine", "Machine", "script", "scirpt", " (optional)", "").Replace(l[k])
	case 6:
		l[k] = strings.Replace(l[k], ": ", ": Software3, ", 1)
	default:
		l[k] = strings.Replace(l[k], "ip", "ipx", 1)
	}

	return m.with(name, strings.Join(l, ""))
}

// Instances without problems are checked again when the exports or the children of their component change.
func TestMemoOfInstances(t *testing.T) {
	const graph, instances = "graph/main.graph", "instances/main.instances"
	files := newMemory(map[string]string{
		"descriptor/application.properties": "" +
			"application-name = a\ngraph-entry-point = main.graph\ninstance-entry-point = main.instances\n",
		graph: "VM {\n\tinstaller: target;\n\tchildren: Web, Db;\n}\nWeb {\n" +
			"\tinstaller: logger;\n\texports: size = 1;\n}\nDb {\n\tinstaller: logger;\n\texports: port = 1;\n}\n",
		instances: "instance of VM {\n\tname: vm;\n\tinstance of Web {\n\t\tname: web;\n" +
			"\t\tsize: 7;\n\t}\n\tinstance of Db {\n\t\tname: db;\n\t\tport: 8;\n\t}\n\tinstance of Db {\n" +
			"\t\tname: other;\n\t\tport: 8;\n\t}\n}\n",
	})

	for name, change := range map[string][2]string{
		"a value that is set anyway": {"size = 1", "size = 7"},
		"a variable that is gone":    {"exports: size = 1", "exports: length = 1"},
		"a port that two want":       {"port = 1", "random[port] port"},
		"a place that is gone":       {"children: Web, Db", "children: Db"},
	} {
		t.Run(name, func(t *testing.T) {
			o := check.Options{Memo: new(check.Memo)}
			sound := load.Dir(files, load.Options{}, nil)
			before := checkFileBytes(check.With(sound, files, o))

			next := files.with(graph, strings.Replace(files.files[graph], change[0], change[1], 1))
			changed := load.Dir(next, load.Options{}, sound)
			got := checkFileBytes(check.With(changed, next, o))
			want := checkFileBytes(check.All(load.Dir(next, load.Options{}, nil), next))
			if !slices.Equal(got, want) || !slices.ContainsFunc(want,
				func(p string) bool { return !slices.Contains(before, p) && strings.Contains(p, instances) }) {
				t.Errorf("with a memo\n%s\nwithout\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
			}

			back := load.Dir(files, load.Options{}, changed)
			if again := checkFileBytes(check.With(back, files, o)); !slices.Equal(again, before) {
				t.Errorf("back again\n%s\nat first\n%s", strings.Join(again, "\n"), strings.Join(before, "\n"))
			}
		})
	}
}

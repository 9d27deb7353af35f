//go:build e2e

package projects

import (
	"bufio"
	"errors"
	"io"
	"net/http"
	"os"
	"strings"
)

// checkExec runs commands in a web process, in a job that has ended, and in their database.
func (p *project) checkExec() {
	p.expect(p.run("roboconf", "exec", "web", "--", "sh", "-c", `echo "$(ls app.py) as $(id -u) $DATABASE_URL"`),
		"app.py"+notRoot+` postgresql://\w+:[^@$]+@`)
	p.run("roboconf", "exec", "schema", "--", "true")
	p.run("roboconf", "exec", "web", "--", "sh", "-c", "mkdir made && echo pass | tee made/a.py made/a.db")
	p.expect(p.run("sh", "-c", "cat made/* && rm -r made"), "^pass\n$")
	p.run("roboconf", "exec", "web", "--", "rm", "-r", "made")

	psql := p.command("roboconf", "exec", "postgresql")
	psql.Stdin = strings.NewReader("SELECT * FROM seen;")
	out, err := psql.CombinedOutput()
	p.expect(string(out), "2 rows")
	p.must(err)
}

// getForwarded returns the first page of an instance through roboconf forward.
func (p *project) getForwarded(args ...string) string {
	cmd := p.command("roboconf", append([]string{"forward"}, args...)...)
	out, err := cmd.StdoutPipe()
	p.must(errors.Join(err, cmd.Start()))
	defer func() { p.must(errors.Join(cmd.Process.Signal(os.Interrupt), cmd.Wait())) }()

	address, err := bufio.NewReader(out).ReadString(' ')
	p.must(err)
	response, err := http.Get("http://" + strings.TrimSpace(address))
	p.must(err)
	defer response.Body.Close()

	page, err := io.ReadAll(response.Body)
	p.must(err)
	return string(page)
}

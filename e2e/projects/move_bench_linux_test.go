//go:build e2e

package projects

import (
	"testing"
	"time"
)

// gigabyteOfData creates a table of 500 MB, and 500 uploads of 1 MB that cannot be compressed.
const gigabyteOfData = `import os, app
app.sql("CREATE TABLE history AS SELECT n, repeat(md5(n::text), 30) AS text FROM generate_series(1, 490000) n")
for n in range(500):
    with open(os.path.join(app.UPLOADS, "upload-%d" % n), "wb") as file:
        file.write(os.urandom(1000000))
`

// BenchmarkMove measures how long no write is accepted while an environment with 1 GB of data moves to another server.
// Run it with -benchtime=1x.
func BenchmarkMove(m *testing.B) {
	for m.Loop() {
		b := newBedForMove(m)
		b.run("roboconf", "run", prod, "web", "python", "-c", gigabyteOfData)

		writers := startMoveWriters(m, b.visitorAt(b.server+":443"), b.visitorAt(b.spare+":443"))
		begun := time.Now()
		m.Log(b.run("roboconf", b.moveToSpare()...))

		m.ReportMetric(time.Since(begun).Seconds(), "s/move")
		m.ReportMetric(writers.expectAllMoved().Seconds(), "s-without-writes")
	}
}

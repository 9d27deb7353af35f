//go:build linux

package story

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/e2e/clustertest"
	"github.com/roboconf/workbench/internal/testing/clitest"
	"github.com/roboconf/workbench/model/debian"
)

// vaultProject has a folder that two services share, and a VOLUME of an image.
var vaultProject = map[string]string{
	"Dockerfile": `FROM scratch
COPY busybox /bin/busybox
RUN ["/bin/busybox", "sh", "-c", "busybox --install -s /bin && mkdir /uploads /cache /app /root /tmp"]
VOLUME /cache
WORKDIR /app
CMD ["httpd", "-f", "-p", "8080", "-h", "/uploads"]
`,
	// The worker writes each number to two volumes in turn, so a copy of one moment has them at most 1 apart.
	"compose.yaml": `services:
  web:
    build: .
    volumes: ["uploads:/uploads"]
  worker:
    build: .
    command: ["sh", "-c", "trap exit TERM; until [ -e /uploads/go ]; do sleep 1; done;
      while [ ! -e /uploads/done ]; do echo >>/uploads/count; echo >>/cache/count; usleep 5000; done;
      while sleep 1; do :; done"]
    volumes: ["uploads:/uploads"]
volumes:
  uploads:
`,
}

const (
	vaultEnvironment = ".roboconf/environments/" + Environment + ".properties"
	vaultRegistry    = clustertest.Registry + "/vault"
)

// BackupSites tells Backups what differs between the orchestrators.
type BackupSites struct {
	// First is where the application begins.
	First Cluster
	// Second returns another empty place, after everything in the first one was destroyed.
	Second func() Cluster
	// RemoveVolume removes the volume whose name contains a text. No machine exists at that time.
	RemoveVolume func(text string)
}

// vault is a clone of vaultProject with its user.
type vault struct {
	*User
	t *testing.T
}

// Backups tests that a cluster and one server restore each other's backups, and that neither starts empty by accident.
func Backups(t *testing.T, sites BackupSites) {
	storage := startSFTP(t)
	pushVaultImages(t, sites.First.Bed)

	first := newClusterVault(t, sites.First, storage)
	first.Edit(t, vaultEnvironment, "backup = ", "backup = /srv/backups\n# ")
	first.Fails(t, "cannot keep backups in the folder", "deploy", "--yes")
	first.Edit(t, vaultEnvironment, "backup = /srv/backups\n# ", "backup = ")
	first.Run(t, "the cluster now has SFTP access", "deploy", "--yes")

	first.write("1")
	first.Run(t, "", "shell", "/web", "--", "touch", "/uploads/go")
	first.Run(t, "paused for", "backup", "now")
	first.Run(t, "", "shell", "/web", "--", "touch", "/uploads/done")
	key := "ROBOCONF_BACKUP_KEY=" + regexp.MustCompile(`(?m)^\S{20,}$`).FindString(first.Run(t, "", "backup", "key"))
	first.Run(t, "backup: ", "status")

	archive := filepath.Join(t.TempDir(), "backup.tar.gz")
	first.Run(t, "is not encrypted", "backup", "fetch", archive)
	checkOneMoment(t, archive)

	first.write("2")
	first.Run(t, "is complete", "backup", "now")
	first.Run(t, "", "destroy", "--volumes")

	// One server continues the backups of the cluster.
	server := newServerVault(t, storage, key)
	server.Run(t, "are restored", "backup", "restore")
	server.check("2")
	server.write("3")
	server.Run(t, "", "shell", "/redis", "--", "sh", "-c", "mkdir -p $0 && echo note >$0/note", dataFolder)
	server.Run(t, "is complete", "backup", "now")
	server.Run(t, "", "destroy", "--volumes")

	// An empty cluster continues those of the server.
	second := newClusterVault(t, sites.Second(), storage, key)
	second.Fails(t, dataFolder+"/note on /redis", "backup", "restore")
	second.Run(t, "warning: not restored", "backup", "restore", "--partial")
	second.check("3")
	second.Run(t, "is complete", "backup", "now")

	second.Run(t, "", "destroy")
	sites.RemoveVolume("postgresql-data")
	second.Fails(t, "volumes with data are gone, and would start empty: postgresql/data", "deploy", "--yes")
	second.Run(t, "are restored", "backup", "restore", "--confirm", Environment)
	second.check("3")

	server.Run(t, "are restored", "backup", "restore", "--file", archive, "--into-lab")
	lab := exec.Command(server.Program, "shell", "/web", "--", "cat", "/uploads/hard")
	lab.Dir = server.Dir
	lab.Env = server.env
	if output, err := lab.Output(); err != nil || string(output) != "1\n" {
		t.Errorf("the lab has %q, %v", output, err)
	}
}

const dataFolder = "/var/lib/roboconf-agent/data/notes"

// pushVaultImages copies the images of the packages and of the backups to the registry, because no node could build
// them.
func pushVaultImages(t *testing.T, bed *clustertest.Bed) {
	base := docker.BaseOf(debian.Newest)
	for _, image := range []docker.Image{
		docker.ServerImage(), base.With([]string{"postgresql"}), base.With([]string{"redis-server"}),
	} {
		pushed := vaultRegistry + "/" + strings.ReplaceAll(image.Tag, "/", "-")
		if err := bed.Push(t.Context(), image.Tag, pushed); err != nil {
			t.Fatal(err)
		}
	}
}

// newVault writes the project, and gives it a model with the packages postgresql and redis. bed is nil for this host.
func newVault(t *testing.T, bed *clustertest.Bed, env ...string) vault {
	project := filepath.Join(t.TempDir(), "vault")
	busybox, err := os.ReadFile("/bin/busybox")
	if err := cmp.Or(err, os.CopyFS(project, os.DirFS(clitest.Folder(t, vaultProject)))); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(project, "busybox"), busybox, 0o755); err != nil {
		t.Fatal(err)
	}

	NewUser(t, bed, project, env...).Run(t, "Created", "init")
	v := vault{NewUser(t, bed, filepath.Join(project, "roboconf"), env...), t}
	v.Run(t, "", "add", "postgresql")
	v.Run(t, "", "add", "redis", "--for", "Web")

	return v
}

func newClusterVault(t *testing.T, c Cluster, storage sftpServer, env ...string) vault {
	builder := "DOCKER_HOST=" + c.Bed.DockerHost(c.Bed.Nodes[0])
	v := newVault(t, c.Bed, slices.Concat([]string{builder}, c.Env, env)...)
	v.env = append(v.env, storage.pathWithLogin(t, v.env))

	v.AddEnvironment(t, c.Flags...)
	v.Edit(t, TargetFile, "", c.Target+"\nengine.registry = "+vaultRegistry+"\n")
	v.Edit(t, vaultEnvironment, "", storage.settings(c.Bed.InBed(t, storage.address)))

	return v
}

func newServerVault(t *testing.T, storage sftpServer, env ...string) vault {
	v := newVault(t, nil, env...)
	v.env = append(v.env, storage.pathWithLogin(t, v.env))

	clitest.Write(t, filepath.Join(v.Dir, TargetFile), "handler = docker\n")
	clitest.Write(t, filepath.Join(v.Dir, vaultEnvironment),
		"target = "+Environment+"\none-server = true\n"+storage.settings(storage.address))

	t.Cleanup(func() {
		_, _ = v.Try("destroy", "--volumes") // The test may already have destroyed it.

		lab := exec.Command(v.Program, "down", "--volumes")
		lab.Dir = v.Dir
		lab.Env = v.env
		_ = lab.Run() // There may be no lab.
	})

	return v
}

const psql = "psql -At -h /srv/postgresql -U postgres"

// write stores a value in each kind of volume, with unusual owners, modes and links.
func (v vault) write(value string) {
	v.Run(v.t, "", "shell", "/web", "--", "sh", "-ec", `cd /uploads; echo $0 >file; echo $0 >/cache/file
		chown 1234:55 file; chmod 4750 file; ln -f file hard; ln -sf nowhere soft`, value)
	v.Run(v.t, "", "shell", "/postgresql", "--", "sh", "-c",
		psql+fmt.Sprintf(" -c 'drop table if exists t; create table t as select %s as n'", value))
	v.Run(v.t, "OK", "exec", "redis", "--", "redis-cli", "set", "n", "key-"+value)
}

// check reads what write has stored.
func (v vault) check(value string) {
	v.t.Helper()

	v.Run(v.t, value+"\n"+value+"\n1234:55 4750 2\nnowhere\n", "shell", "/web", "--", "sh", "-ec",
		"cd /uploads; cat hard /cache/file; stat -c '%u:%g %a %h' file; readlink soft")
	v.Run(v.t, "row "+value, "shell", "/postgresql", "--", "sh", "-c", psql+` -c "select 'row ' || n from t"`)
	v.Run(v.t, "key-"+value, "exec", "redis", "--", "redis-cli", "get", "n")
}

// checkOneMoment compares the two files of the worker in a fetched backup.
func checkOneMoment(t *testing.T, archive string) {
	count := func(part string) int {
		lines, err := exec.Command("tar", "-xzOf", archive, "--wildcards", "*/"+part+"-*/count").Output()
		if err != nil {
			t.Fatalf("read %s: %v", part, err)
		}
		return len(lines)
	}

	if first, second := count("*uploads"), count("worker-cache"); second == 0 || first < second || first > second+1 {
		t.Errorf("the volumes have %d and %d lines", first, second)
	}
}

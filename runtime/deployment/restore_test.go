package deployment_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/deployment/backup"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest/fixture"
	"github.com/roboconf/workbench/runtime/deployment/release"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd"
	"github.com/roboconf/workbench/runtime/managerd/store"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
)

// claimable is a provider whose machines can be taken over. They share their term.
type claimable struct {
	platform.Provider
	claim func() target.Term
}

func (claimable) Immovable() error { return nil }

func (c claimable) Claim(context.Context, target.Spec) (target.Term, error) { return c.claim(), nil }

// moving is a deployment whose manager moves from host to host. /web/site imports from /db/data.
type moving struct {
	*fixture.Deployment
	t       *testing.T
	recipes fixture.Recorder
	secrets secret.Store
}

const (
	movingGraph = "VM { installer: target; children: Db, Web; }\nWeb { installer: script; imports: Db.*; }\n" +
		"Db { installer: script; exports: ip, port = 1, random[secret] password, key = \"${secret:key}\"; }\n"
	movingInstances = "instance of VM { name: db; instance of Db { name: data; } }\n" +
		"instance of VM { name: web; instance of Web { name: site; } }\n"
)

func newMoving(t *testing.T, services bool) *moving {
	d := &moving{t: t, Deployment: fixture.New(t, fixture.App(t, "shop", fixture.Files{
		fixture.Graph: movingGraph, fixture.Instances: movingInstances,
	}))}
	if services {
		d.Write(fixture.Files{
			"graph/Db/recipe.properties":  "run = true\n",
			"graph/Web/recipe.properties": "run = true\n",
		})
	}

	d.recipes = d.RecordRecipes()

	var highest atomic.Int64
	open := d.Options.Platforms[0].Open
	d.Options.Platforms[0].Open = func(p platform.Deployment) platform.Provider {
		return claimable{open(p), func() target.Term {
			highest.Store(max(highest.Load(), int64(p.Term)))
			return target.Term(highest.Load())
		}}
	}

	d.changeHost()
	d.Must(errors.Join(d.secrets.Set("key", "used"), d.secrets.Set("other", "unused")))
	folder, uses, err := d.Host().Uses(d.Options.Source)
	d.Must(errors.Join(err, d.Options.Trust.Allow(folder, uses, time.Now())))
	d.Up()

	return d
}

// changeHost continues with an empty home folder, and with the application in another folder.
func (d *moving) changeHost() {
	home := d.t.TempDir()
	source := filepath.Join(d.t.TempDir(), "clone")
	d.Must(os.CopyFS(source, os.DirFS(d.Options.Source)))
	d.secrets = secret.Store{Dir: filepath.Join(home, "secrets"), Key: filepath.Join(home, "secrets.key")}
	d.Options.Root = filepath.Join(home, "sites")
	d.Options.Source = source
	d.Options.Secret = d.secrets.Value
	d.Options.Trust = deployment.TrustIn(d.Options.Root)
}

func (d *moving) backUp() []byte {
	var archive bytes.Buffer
	d.Must(d.Backup(d.t.Context(), &archive))
	return archive.Bytes()
}

func (d *moving) restore(archive []byte, withoutMachines bool) error {
	_, _, err := d.Host().Restore(d.t.Context(), bytes.NewReader(archive), deployment.RestoreOptions{
		Source: d.Options.Source, Secrets: d.secrets, WithoutMachines: withoutMachines,
		Confirm: func(deployment.Record) error { return nil },
	})
	return err
}

// takeOver ends the manager, and restores it on another host.
func (d *moving) takeOver(archive []byte) {
	d.Close()
	d.changeHost()
	d.Must(d.restore(archive, false))
	d.Open()
}

// undisturbed holds that no recipe runs, and no machine comes or goes, during a function or soon after it.
func (d *moving) undisturbed(do func()) {
	d.t.Helper()

	time.Sleep(5 * time.Second)
	recipes := d.recipes.Counts()
	machines := d.Infra.Left()
	do()
	time.Sleep(time.Minute)
	synctest.Wait()
	if diff := cmp.Diff(recipes, d.recipes.Counts()) + cmp.Diff(machines, d.Infra.Left()); diff != "" {
		d.t.Fatal(diff)
	}
}

// story returns the states of the instances, and the notes of takeovers.
func (d *moving) story() (text string) {
	for _, i := range d.Status().Instances {
		text += fmt.Sprintln(i.Path, i.State.Word())
		if i.Unknown {
			d.t.Errorf("the state of %s is not known", i.Path)
		}
	}

	records, err := d.Manager().History(store.Query{Limit: 1000})
	d.Must(err)
	for _, r := range records {
		if r.Kind == managerd.TakeoverRecord {
			text += r.Text.String() + "\n"
		}
	}

	return text
}

// laterChanges happen after a backup. want is a part of the story after the restore.
var laterChanges = map[string]struct {
	change func(*moving)
	want   string
	stops  bool // something that the files have is not started
}{
	"stop": {func(d *moving) { d.Set("/web/site", lifecycle.DeployedStopped) }, "/web/site stopped", true},
	"removed instance": {func(d *moving) {
		d.Set("/web/site", lifecycle.NotDeployed)
		d.Send(manager.Remove{Path: "/web/site"})
	}, "/web/site not deployed", true},
	"removed machine": {func(d *moving) { d.Set("/web", lifecycle.NotDeployed) }, "/web not deployed", true},
	"replaced machine": {func(d *moving) {
		d.Set("/db", lifecycle.NotDeployed)
		d.Up()
	}, "/db/data started", false},
	"new machine": {func(d *moving) {
		d.Write(fixture.Files{
			fixture.Instances: movingInstances + "instance of VM { name: x; instance of Web { name: y; } }\n",
		})
		d.Up()
	}, "the machine /x (", false},
	"new component": {func(d *moving) {
		d.Write(fixture.Files{
			fixture.Graph: strings.NewReplacer("Db, Web", "Db, Web, Cache",
				"Db.*", "Db.*, Cache.*").Replace(movingGraph) +
				"Cache { installer: script; exports: ip, size = 2; }\n",
			fixture.Instances: strings.Replace(movingInstances, "db; ", "db; instance of Cache { name: cache; } ", 1),
		})

		d.recipes = d.RecordRecipes()
		d.upgrade()
	}, "/db/cache (started) is not in the backup", false},
	"new release": {func(d *moving) {
		d.Edit(fixture.Graph, "port = 1", "port = 2")
		d.Edit("graph/Web/scripts/start.sh", "line=", "true; line=")
		d.upgrade()
	}, "/web/site started", false},
}

// upgrade applies the files, and restarts what is outdated.
func (d *moving) upgrade() {
	accept := func(deployment.Plan) error { return nil }
	d.Must(d.Update(d.t.Context(), release.Wanted{Restart: true}, accept, func(api.ApplyPart) {}))
	d.Events.Call(d.t, "everything to start", d.Started)
}

func TestRestoreKeepsWhatHappenedAfterTheBackup(t *testing.T) {
	for name, c := range laterChanges {
		for kind, services := range map[string]bool{"services": true, "scripts": false} {
			t.Run(name+" of "+kind, func(t *testing.T) {
				fixture.Run(t, func(t *testing.T) {
					d := newMoving(t, services)
					archive := d.backUp()
					c.change(d)
					d.undisturbed(func() { d.takeOver(archive) })
					if story := d.story(); !strings.Contains(story, c.want) {
						t.Errorf("%q is missing in\n%s", c.want, story)
					}

					d.Close()

					if c.stops {
						d.Up()
					} else {
						d.undisturbed(d.Open)
						d.undisturbed(d.upgrade)
					}

					d.Set("/db/data", lifecycle.DeployedStopped)
					d.Reach(lifecycle.Unresolved, "/web/site")
					d.Up()
					d.Remove()
				})
			})
		}
	}
}

func TestRestoreRepeatsNoUnfinishedWork(t *testing.T) {
	for name, begin := range map[string]func(*moving){
		"undeployment": func(d *moving) { d.Send(manager.UndeployAll{}) },
		"drain":        func(d *moving) { d.Send(manager.Restart{Path: "/db/data"}) },
		"rollout": func(d *moving) {
			d.Send(manager.Rollout{OrBack: true, Steps: []manager.RolloutStep{
				{Op: manager.Restart{Path: "/web/site"}}, {Op: manager.Restart{Path: "/db/data"}, After: []int{1}},
			}})
		},
	} {
		t.Run(name, func(t *testing.T) {
			fixture.Run(t, func(t *testing.T) {
				d := newMoving(t, true)
				release := d.Infra.Hold(lifecycle.Stop, "/web/site")
				begin(d)
				time.Sleep(time.Second)

				archive := d.backUp()
				release()
				time.Sleep(time.Minute)
				d.Up()

				for range 2 { // the second manager must also be ahead of the first
					d.undisturbed(func() { d.takeOver(archive) })
					d.Set("/web/site", lifecycle.DeployedStopped)
					d.Up()
				}
			})
		})
	}
}

func TestRestoreHoldsRulesAndJobs(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		d := newMoving(t, true)
		d.Write(fixture.Files{
			"commands/rest.commands":    "stop all /web\n",
			"rules.autonomic/rest.drl":  "rule \"rest\"\nwhen\n\tcalm\nthen\n\trest\nend\n",
			"scheduler/rest.properties": "job-name = rest\ncommand-file-name = rest\ncron = 0 * * * * ?\n",
		})

		d.Up()
		d.Send(manager.SetRule{Do: manager.Accept})

		d.undisturbed(func() {
			d.takeOver(d.backUp())
			time.Sleep(2 * time.Minute)
			d.Send(manager.Raise{Event: "calm", Path: "/web/site"})
		})

		if story := d.story(); !strings.Contains(story, "rules are frozen") ||
			!strings.Contains(story, "jobs are suspended") {
			t.Error(story)
		}
	})
}

func TestRefusedRestoreLeavesNothing(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		d := newMoving(t, true)
		archive := d.backUp()

		passwords, err := d.Current().Generated().List(d.Name)
		d.Must(err)
		refused := func(archive []byte, want string) {
			t.Helper()
			if err := d.restore(archive, false); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("got %v, want %s", err, want)
			}
		}

		refused(archive, "a restore replaces none")
		d.Remove()
		d.changeHost()
		refused(archive[:len(archive)-1], "truncated")
		refused(archive, "none of its machines answers")
		d.Options.Platforms[0] = d.Infra.Platform()
		refused(archive, "cannot be taken over")
		d.Edit(fixture.Descriptor, "shop", "blog")
		refused(archive, "the backup is of shop, not of blog")
		d.Edit(fixture.Descriptor, "blog", "shop")

		d.Must(filepath.WalkDir(filepath.Dir(d.Options.Root), func(name string, e fs.DirEntry, err error) error {
			if err == nil && !e.IsDir() && filepath.Ext(name) != ".key" {
				t.Errorf("%s is left", name)
			}
			return err
		}))

		d.Must(d.restore(archive, true))
		d.Open()
		d.Reach(lifecycle.NotDeployed)
		d.Up()

		runs := d.recipes.Runs()
		if got := runs[len(runs)-1].Variables; got["Db_0_password"] != passwords[0].Value || got["Db_0_key"] != "used" {
			t.Errorf("the last recipe got %v", got)
		}

		if names, _ := d.secrets.Names(); len(names) != 1 {
			t.Errorf("the new host has the secrets %q", names)
		}
	})
}

// The file is of a lab that was restored before, so its record and its store have a takeover.
func TestRestoreReadsFormat1(t *testing.T) {
	archive, err := os.ReadFile("testdata/format1.backup")
	if err != nil {
		t.Fatal(err)
	}

	fixture.Run(t, func(t *testing.T) {
		d := &moving{t: t, Deployment: fixture.New(t, fixture.App(t, "shop", nil))}
		d.Options.Platforms[0].Kind = "processes"
		d.Must(d.restore(archive, true))
		d.Open()
		d.Reach(lifecycle.NotDeployed, "/vm/server")
		if releases, err := d.Releases().Describe(d.Present()); err != nil ||
			len(releases) != 1 || d.Takeover.Term.Count() != 2 {
			t.Errorf("the releases are %v, %v, after %+v", releases, err, d.Takeover)
		}
	})
}

func TestABackupHasTheReleaseAndNoDraft(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		d := newMoving(t, false)
		dir := t.TempDir()
		const target = ".roboconf/targets/new.properties"
		d.Write(fixture.Files{fixture.Graph: "Draft {", target: "handler = local\n"})

		_, err := backup.Unpack(bytes.NewReader(d.backUp()), dir)
		d.Must(err)
		for name, want := range map[string]string{fixture.Graph: "Db.*", target: "local"} {
			if text, err := os.ReadFile(filepath.Join(dir, backup.Files, "shop", name)); !bytes.Contains(text,
				[]byte(want)) {
				t.Errorf("%s has %q, %v", name, text, err)
			}
		}
	})
}

func TestAnUploadedApplicationStaysInTheRestoredDeployment(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		d := newMoving(t, false)
		d.Must(d.JoinUploaded(t.Context(), fixture.App(t, "blog", nil)))
		d.takeOver(d.backUp())

		blog, err := d.Of("blog")
		d.Must(err)
		if _, err := os.Stat(filepath.Join(blog.Source, fixture.Graph)); err != nil || !blog.Current().Uploaded() {
			t.Errorf("it is in %s: %v", blog.Source, err)
		}
	})
}

package main

import (
	"context"
	"os"

	"github.com/roboconf/workbench/catalogue"
	"github.com/roboconf/workbench/catalogue/packagetest"
	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/platform/container"
)

// testedPackages are the most widely used built-in packages. Each has a script packages_builtin_NAME.txtar in e2e/cli.
var testedPackages = []string{"base", "postgresql", "app", "haproxy", "rabbitmq"}

// djangoImagePackages lists the Debian packages of each further image that the machines in TestDjango need.
var djangoImagePackages = [][]string{
	{
		"gunicorn",
		"python3",
		"python3-dj-database-url",
		"python3-django",
		"python3-django-redis",
		"python3-mysqldb",
		"python3-psycopg2",
	},
	{ // the balancer, with the release job
		"gunicorn", "haproxy", "python3", "python3-dj-database-url", "python3-django", "python3-django-redis",
		"python3-mysqldb", "python3-psycopg2",
	},
	{"mariadb-client", "mariadb-server-core", "tzdata"},
	{"redis-server"},
}

// packageImages returns the images that roboconf packages test needs for a built-in package.
func packageImages(ctx context.Context, name string) ([]docker.Image, error) {
	p, err := catalogue.Fetch(ctx, catalogue.Ref{Kind: catalogue.FromProgram, Location: name}, ".")
	if err != nil {
		return nil, err
	}

	root, err := os.MkdirTemp("", "roboconf-prepare-*")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(root)

	dir, err := packagetest.WriteApplication(ctx, p, root)
	if err != nil {
		return nil, err
	}

	r, _ := check.Dir(os.DirFS(dir), load.Options{}) // WriteApplication has checked it
	targets, err := template.Targets(os.DirFS(dir), r.App.Graph)
	return container.Images(r.App, targets), err
}

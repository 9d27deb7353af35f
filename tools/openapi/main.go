// Command openapi tests a client that oapi-codegen has generated, by taking an application from its upload to its
// removal.
//
//	openapi ADDRESS NAME DIR
//
// The token is in ROBOCONF_TOKEN. TestGeneratedClient in e2e/cli generates the package client, which is not committed.
package main

import (
	"archive/tar"
	"bufio"
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io/fs"
	"log"
	"net/http"
	"os"

	_ "github.com/oapi-codegen/runtime" // keeps what the generated package needs in go.mod

	"github.com/roboconf/workbench/tools/openapi/client"
)

func main() {
	if len(os.Args) != 4 {
		log.Fatal("usage: openapi ADDRESS NAME DIR")
	}

	ctx := context.Background()
	name := os.Args[2]

	authorize := client.WithRequestEditorFn(func(_ context.Context, req *http.Request) error {
		req.Header.Set("Authorization", "Bearer "+os.Getenv("ROBOCONF_TOKEN"))
		return nil
	})

	c := must(client.NewClientWithResponses(os.Args[1], authorize))
	joining := client.JoinRequest{Files: uploadFiles(ctx, c, os.DirFS(os.Args[3]))}
	exitOnAPIError(must(c.PostApplicationsWithResponse(ctx, nil, joining)).JSONDefault)
	deploy(ctx, c, name)

	readStream(must(c.PostRemovalOfApplication(ctx, name, nil,
		client.RemovalRequest{})), func(p client.RemovalPart) bool {
		if p.Removed != nil {
			fmt.Println("removed", p.Removed.Name)
		}
		return p.Removed != nil
	})

	fmt.Println("status:", *must(c.GetStatusOfApplicationWithResponse(ctx, name, nil)).JSONDefault.Code)
}

// uploadFiles uploads all files of fsys and their list, and returns the digest of that list.
func uploadFiles(ctx context.Context, c *client.ClientWithResponses, fsys fs.FS) *string {
	var list []client.File
	var contents bytes.Buffer
	archive := tar.NewWriter(&contents)

	err := fs.WalkDir(fsys, ".", func(path string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() {
			digest := fmt.Sprintf("%x", sha256.Sum256(must(fs.ReadFile(fsys, path))))
			list = append(list, client.File{Path: path, Sha256: &digest})
		}
		return err
	})
	if err := cmp.Or(err, archive.AddFS(fsys), archive.Close()); err != nil {
		log.Fatal(err)
	}

	exitOnAPIError(must(c.PostContentsWithBodyWithResponse(ctx,
		nil, "application/octet-stream", &contents)).JSONDefault)
	res := must(c.PostFilesWithResponse(ctx, nil, client.FileList{Files: &list}))
	exitOnAPIError(res.JSONDefault)

	return res.JSON200.Digest
}

// deploy applies the plan of an application, and prints its events until each instance is started.
func deploy(ctx context.Context, c *client.ClientWithResponses, name string) {
	plan := must(c.GetPlanOfApplicationWithResponse(ctx, name, nil))
	status := must(c.GetStatusOfApplicationWithResponse(ctx, name, nil))
	exitOnAPIError(cmp.Or(plan.JSONDefault, status.JSONDefault))
	applying := client.ApplyRequest{Digest: plan.JSON200.Digest, Detach: new(true)}
	begun := func(p client.ApplyPart) bool { return p.Release != nil }
	readStream(must(c.PostApplyOfApplication(ctx, name, nil, applying)), begun)

	started := map[string]bool{}
	since := client.GetEventsOfApplicationParams{Since: status.JSON200.Revision, Each: new(true)}
	readStream(must(c.GetEventsOfApplication(ctx, name, &since)), func(u client.Update) bool {
		if u.Path != nil && u.To == "DEPLOYED_STARTED" && !started[*u.Path] {
			started[*u.Path] = true
			fmt.Println("started", *u.Path)
		}
		return len(started) == len(*plan.JSON200.Steps)
	})
}

// readStream decodes the JSON lines of a response until isDone returns true for one of them. It exits the program if a
// line is an error or cannot be read. The generated client leaves the reading of streams to its caller.
func readStream[V any](res *http.Response, isDone func(V) bool) {
	defer res.Body.Close()

	for lines := bufio.NewReader(res.Body); ; {
		var value V
		var failure client.Error
		line := must(lines.ReadBytes('\n'))
		if err := cmp.Or(json.Unmarshal(line, &failure), json.Unmarshal(line, &value)); err != nil ||
			failure.Code != nil {
			log.Fatalf("%s: %v", line, err)
		}

		if isDone(value) {
			return
		}
	}
}

func must[V any](value V, err error) V {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

// exitOnAPIError exits the program if the server has responded with an error.
func exitOnAPIError(failure *client.Error) {
	if failure != nil {
		log.Fatal(failure.Error)
	}
}

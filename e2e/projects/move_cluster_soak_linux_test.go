//go:build e2e && soak

package projects

import (
	"testing"
	"time"

	"github.com/roboconf/workbench/e2e/clustertest"
	"github.com/roboconf/workbench/workflow/move"
)

// Clients write to both places while an environment moves from a server to Kubernetes, and on to another server.
func TestMoveThroughKubernetes(t *testing.T) {
	cluster := clustertest.NewKubernetes(t)
	ingress := cluster.OnHost(t, clustertest.IngressAddress+":443")

	b := newBedBeforeMove(t)
	namespace := cluster.Namespace(t)
	b.environ = append(b.environ, "KUBECONFIG="+cluster.HostKubeconfig(t, namespace, cluster.AdminToken()))
	b.addProd(b.project, "notes.test")
	b.setAPIKey()
	b.push()

	toCluster := []string{
		"env", "move", "prod", "--yes", "--on=kubernetes", "--registry=" + cluster.OnHost(t, clustertest.Registry),
	}

	writers := startMoveWriters(t, b.visitorAt(b.server+":443"), b.visitorAt(ingress))

	b.killAt([]move.Step{move.Start}, 5*time.Second, toCluster...)
	b.expect(b.run("roboconf", "env", "move", "prod", "--undo"), "The move is undone")
	writers.awaitWrite(oldPlace)

	b.killAt([]move.Step{move.Copy}, 2*time.Second, toCluster...)
	b.expect(b.run("roboconf", "secret", "list", prod), "API_KEY") // It must not clean up the new place.
	b.expect(b.run("roboconf", toCluster...), "Moved prod to Kubernetes", `notes\.test +A +`+clustertest.IngressAddress)
	writers.expectAllMoved()
	b.expect(b.run("roboconf", "exec", prod, "web", "--", "printenv", "API_KEY"), "hunter2")

	writers = startMoveWriters(t, b.visitorAt(ingress), b.visitorAt(b.spare+":443"))
	b.run("roboconf", b.moveToSpare()...)
	writers.expectAllMoved()

	// Not even the manager's volume with the secrets may stay, because it would keep the environment from moving back.
	b.run("roboconf", "destroy", "-e", "prod-old-2", "--volumes", "--confirm=prod-old-2")

	claims := cluster.Do(t, "GET", "/api/v1/namespaces/"+namespace+"/persistentvolumeclaims", "")
	b.expect(string(claims), `"items":\s*\[\]`)
}

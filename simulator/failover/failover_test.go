package failover

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/model"
)

// membersOf returns the members a, b, c and so on. Each letter is a condition: U for up, S for stopping, and - for down.
func membersOf(conditions string) (members []Member) {
	for k, letter := range conditions {
		condition := map[rune]Condition{'U': Up, 'S': Stopping, '-': Down}[letter]
		members = append(members, Member{Path: string(rune('a' + k)), Condition: condition})
	}

	return members
}

func TestWhoServes(t *testing.T) {
	synchronous := model.Cluster{
		Replication:    model.Synchronous,
		FailoverTime:   20 * time.Second,
		SwitchoverTime: 5 * time.Second,
	}
	asynchronous := model.Cluster{Replication: model.Asynchronous, FailoverTime: 20 * time.Second}
	manual := model.Cluster{Replication: model.Synchronous}
	quorum := model.Cluster{Majority: true}
	ownQuorum := model.Cluster{Majority: true, Replication: model.Asynchronous, FailoverTime: 20 * time.Second}

	// A step is "SECONDS CONDITIONS SERVING". "!" after the conditions means that the needed quorum is lost.
	for name, c := range map[string]struct {
		settings model.Cluster
		steps    string
	}{
		"the first member is the primary":      {synchronous, "0 --U c, 1 -UU b, 2 UUU a"},
		"a standby takes over in time":         {synchronous, "0 UUU a, 1 -UU ., 20 -UU ., 21 -UU b, 30 UUU b"},
		"a primary that returns in time stays": {synchronous, "0 UUU a, 1 -UU ., 4 UUU a, 21 UUU a"},
		"a switchover is never abandoned":      {synchronous, "0 UUU a, 1 SUU ., 3 UUU ., 6 UUU b"},
		"a stop without a switchover":          {asynchronous, "0 UUU a, 1 SUU ., 6 -UU ., 21 -UU b"},
		"synchronous writes need a standby":    {synchronous, "0 UUU a, 1 U-U a, 2 U-- ., 3 UU- a"},
		"asynchronous writes need none":        {asynchronous, "0 UUU a, 1 U-- a"},
		"no failover without the quorum":       {synchronous, "0 UUU a, 1 -UU! ., 50 -UU! ., 60 -UU ., 80 -UU b"},
		"no quorum, but all standbys":          {synchronous, "0 UUU a, 1 UUU! a, 2 UU-! ., 3 UU- a"},
		"no failover without its time":         {manual, "0 UUU a, 1 -UU ., 900 -UU ."},
		"a quorum works with a majority":       {quorum, "0 U-- ., 1 UU- ab, 2 UUU abc, 3 -UU bc, 4 --U ."},
		"two members survive no loss":          {quorum, "0 UU ab, 1 U- ."},
		"new members count once started":       {quorum, "0 U a, 1 U-- a, 2 UU- ab, 3 U-- ."},
		"a removed member no longer counts":    {quorum, "0 UU ab, 1 U a"},
		"a primary needs its own quorum":       {ownQuorum, "0 UUU a, 1 U-- ., 2 -UU ., 22 -UU b"},
	} {
		var cluster Cluster
		for step := range strings.SplitSeq(c.steps, ", ") {
			var seconds int
			var conditions, want string
			if _, err := fmt.Sscan(step, &seconds, &conditions, &want); err != nil {
				t.Fatal(err)
			}

			conditions, lacksQuorum := strings.CutSuffix(conditions, "!")
			cluster.Step(time.Duration(seconds)*time.Second, c.settings, membersOf(conditions), !lacksQuorum)

			if got := strings.Join(cluster.Serving(), ""); got != strings.Trim(want, ".") {
				t.Errorf("%s: at %q, %q serve", name, step, got)
			}
		}
	}
}

func TestOnlyARunningPrimaryServes(t *testing.T) {
	settings := model.Cluster{Replication: model.Synchronous, FailoverTime: 20 * time.Second, SwitchoverTime: time.Second}
	random := rand.New(rand.NewPCG(1, 2))

	var cluster Cluster
	var now time.Duration
	members := membersOf("UUU")
	promotions := 0

	for range 5000 {
		now += time.Duration(random.IntN(15)) * time.Second
		members[random.IntN(3)].Condition = []Condition{Up, Up, Down, Stopping}[random.IntN(4)]
		hasQuorum := random.IntN(5) > 0

		for _, event := range cluster.Step(now, settings, members, hasQuorum) {
			if event.From != "" {
				promotions++
			}
			if event.From != "" && !hasQuorum {
				t.Fatalf("%+v without a quorum", event)
			}
		}

		for _, m := range members {
			if cluster.Serves(m.Path) && (m.Condition != Up || m.Path != cluster.Primary()) {
				t.Fatalf("%+v serves, and the primary is %s", m, cluster.Primary())
			}
		}
	}

	if promotions == 0 {
		t.Error("no standby was ever promoted")
	}
}

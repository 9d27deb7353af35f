package operation

import (
	"cmp"

	"github.com/roboconf/workbench/internal/i18n"
)

// Text returns an operation for users. In English it is the same as Words.
func Text(op Op) i18n.Text { return cmp.Or(Table().Text(op), i18n.Raw(Words(op))) }

// formats repeats those of the table, because only constants get translations. A test compares the two.
var formats = []i18n.Text{
	"[[phrase]]deploy all", "[[phrase]]deploy all %s", "[[phrase]]start %s", "[[phrase]]stop %s",
	"[[phrase]]stop all", "[[phrase]]stop all %s", "[[phrase]]undeploy %s", "[[phrase]]undeploy all",
	"[[phrase]]undeploy all %s", "[[phrase]]undeploy at once", "[[phrase]]undeploy at once %s",
	"[[phrase]]undeploy software", "[[phrase]]undeploy software %s", "[[phrase]]request %s %s", "[[phrase]]cancel %s",
	"[[phrase]]cancel %s %s", "[[phrase]]resync", "[[phrase]]add %s", "[[phrase]]insert %s with its contents",
	"[[phrase]]replicate %s as %s", "[[phrase]]rename %s as %s", "[[phrase]]remove %s", "[[phrase]]remove %s later",
	"[[phrase]]describe", "[[phrase]]describe %s", "[[phrase]]bind %s to %s", "[[phrase]]unbind %s",
	"[[phrase]]delete the application", "[[phrase]]create the application", "[[phrase]]change the graph",
	"[[phrase]]change the values of %s", "[[phrase]]change the recipes", "[[phrase]]upgrade to %s",
	"[[phrase]]load template %s", "[[phrase]]delete template %s", "[[phrase]]delete template %s with targets",
	"[[phrase]]define target %s", "[[phrase]]delete target %s", "[[phrase]]delete target %s by force",
	"[[phrase]]associate %s with %s", "[[phrase]]associate %s with %s in %s", "[[phrase]]dissociate %s",
	"[[phrase]]dissociate %s in %s", "[[phrase]]hint %s to %s", "[[phrase]]hint %s to template %s",
	"[[phrase]]unhint %s to %s", "[[phrase]]unhint %s to template %s", "[[phrase]]recheck machines",
	"[[phrase]]recheck machines of %s", "[[phrase]]ping", "[[phrase]]ping %s", "[[phrase]]ping with text",
	"[[phrase]]log level %s", "[[phrase]]log level %s %s", "[[phrase]]log level %s of %s",
	"[[phrase]]log level %s of %s %s", "[[phrase]]gather logs", "[[phrase]]gather logs %s",
	"[[phrase]]gather some logs", "[[phrase]]move agent %s", "[[phrase]]reset agent %s", "[[phrase]]lose agent %s",
	"[[phrase]]restart %s", "[[phrase]]reload %s", "[[phrase]]begin a rollout", "[[phrase]]bring up %s",
	"[[phrase]]upgrade and start %s", "[[phrase]]add a surge machine", "[[phrase]]confirm exports",
	"[[phrase]]confirm imports", "[[phrase]]change weights", "[[phrase]]wait at a gate", "[[phrase]]pause rollout",
	"[[phrase]]continue rollout", "[[phrase]]promote rollout", "[[phrase]]abort rollout",
	"[[phrase]]change the commands and rules", "[[phrase]]execute %s", "[[phrase]]execute %s with %s",
	"[[phrase]]execute a command with values", "[[phrase]]raise %s at %s", "[[phrase]]raise an event with a value",
	"[[phrase]]accept rules", "[[phrase]]accept rules %s", "[[phrase]]observe rules", "[[phrase]]observe rules %s",
	"[[phrase]]continue rules", "[[phrase]]continue rules %s", "[[phrase]]freeze rules", "[[phrase]]thaw rules",
	"[[phrase]]hold rules", "[[phrase]]release rules", "[[phrase]]suspend jobs", "[[phrase]]suspend jobs %s",
	"[[phrase]]resume jobs", "[[phrase]]resume jobs %s", "[[phrase]]allow %s machines of rules",
	"[[phrase]]allow all machines of rules",
}

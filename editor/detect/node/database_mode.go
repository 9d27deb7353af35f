package node

import (
	"path"
	"regexp"
	"strings"

	"github.com/roboconf/workbench/editor/detect"
)

var (
	// databaseSwitch matches the options that create tables or demand TLS. Its groups are the option and its value.
	databaseSwitch = regexp.MustCompile(`\b(synchronize|ssl)["']?\s*:\s*([^\n]+)`)
	// guardedSync matches a call that creates the tables of Sequelize under a condition. Its groups are like those of
	// databaseSwitch, but the option is empty.
	guardedSync = regexp.MustCompile(`()\bif \(([^\n]+)\)[^}]{0,200}?\.sync\(`)
	// modeTest matches the comparison of a variable with the name of a mode. Its groups are the variable, the operator
	// and the mode.
	modeTest = regexp.MustCompile(`\b([A-Z_]*ENV(?:IRONMENT)?|STAGE)["')\]]*\s*([!=])==?\s*["'](dev|development|local|prod|production)["']`)
	// namedCondition matches a value that begins with a constant. Its group is that constant.
	namedCondition = regexp.MustCompile(`^!?([a-z]\w*)\s*($|[,?&])`)
)

// chooseLabMode runs a program in its development mode in a lab if it otherwise creates no tables, or demands TLS of
// its database.
func (p *project) chooseLabMode(d *detect.Description) {
	if p.EarlierModel || p.rendersPages(p.app) || d.Env["NODE_ENV"] != "" {
		return
	}

	for _, m := range append(p.SearchActive(databaseSwitch), p.SearchActive(guardedSync)...) {
		variable, mode := p.developmentModeOf(m)
		switch isForTLS := m.Groups[1] == "ssl"; {
		case variable == "" || !strings.HasPrefix(m.At.File, strings.TrimPrefix(path.Clean(p.app.dir)+"/", "./")):
			continue
		case isForTLS && len(d.Needs) > 0:
			p.Note(m.At, "%s is %s in a lab, so that the program demands no certificate of its database", variable, mode)
		case !isForTLS && d.Release == "":
			p.Note(m.At, "%s is %s in a lab, because only then the program creates its tables; "+
				"an environment needs migrations", variable, mode)
		default:
			continue
		}

		d.SetInLab(variable, mode)
	}
}

// developmentModeOf returns the variable on which the value in a match depends, and the mode that developers give it.
// It returns "" if there is no such variable, or if the image already has a mode for developers.
func (p *project) developmentModeOf(m detect.Match) (variable, mode string) {
	condition := m.Groups[2]
	if name := firstGroup(namedCondition, condition); name != "" {
		condition = regexp.MustCompile(`\b` + name + `\s*=[^=].*`).FindString(p.Code(m.At.File))
	}

	test := modeTest.FindStringSubmatch(condition)
	switch {
	case test == nil:
		return "", ""
	case !strings.HasPrefix(test[3], "prod"):
		return test[1], test[3]
	case test[1] == "NODE_ENV":
		return test[1], "development"
	}

	return "", ""
}

package textfile_test

import (
	"strings"
	"testing"

	"github.com/roboconf/workbench/model/textfile"
)

func TestStrayFiles(t *testing.T) {
	for _, name := range strings.Fields(`.#start.sh #start.sh# start.sh~ start.sh.~1~ .start.sh.swp .start.sh.swn
		.start.sh.un~ 4913 start.sh.bak main.graph.orig start.sh.save start.sh___jb_tmp___ .DS_Store ._start.sh __MACOSX
		Thumbs.db desktop.ini start.sh:Zone.Identifier .nfs000000000a1b .idea .vscode .start.sh.kate-swp`) {
		if !textfile.IsStray(name) {
			t.Errorf("%s counts as a file of the application", name)
		}
	}

	for _, name := range strings.Fields(`start.sh .env .htaccess .roboconf .rbcignore shop.bak nginx.conf.orig movie.swf
		Main.swift #1.txt a~b # _start.sh`) {
		if textfile.IsStray(name) {
			t.Errorf("%s is ignored", name)
		}
	}
}

package check_test

import (
	"fmt"
	"testing/fstest"

	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
)

func ExampleDir() {
	files := fstest.MapFS{
		"descriptor/application.properties": {Data: []byte("name = shop\nversion = 1.0\ngraph-entry-point = main.graph\n")},
		"graph/main.graph":                  {Data: []byte("VM {\n\tinstaller: target;\n\tchildren: Web;\n}\n")},
	}

	_, problems := check.Dir(files, load.Options{})
	for _, problem := range problems {
		if problem.Level() == diag.Severe {
			fmt.Println(problem.Code)
		}
	}
	// Output: CO_INEXISTING_CHILD
}

package syntax_test

import (
	"fmt"

	"github.com/roboconf/workbench/model/syntax"
)

func ExampleFormat() {
	fmt.Print(syntax.Format("VM {\ninstaller:target;\n  children:Web,Database;\n}\n"))
	// Output:
	// VM {
	// 	installer: target;
	// 	children: Web, Database;
	// }
}

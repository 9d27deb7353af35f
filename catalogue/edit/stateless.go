package edit

import (
	"regexp"
	"slices"
)

// statelessLines mark a web component as stateless, which allows a rollout to run a temporary replica of a single web
// process.
const statelessLines = "\t# A temporary copy may serve during an upgrade. Remove this if the program keeps data in files.\n" +
	"\texports: stateless = true;\n"

// usesDisk matches code that may store data in files. It errs on the side of matching, because a temporary replica
// would lose such data.
var usesDisk = regexp.MustCompile(`(?i)sqlite|upload|multer|shelve|\bdbm\b|tinydb|lowdb|nedb|leveldb|bbolt|pstore|` +
	`data_?dir|(file|image)field|(write|append|open|copy)_?file|write_(text|bytes)|writestream|file_put_contents|` +
	`session_start|(^|[^w])files?\.write|fileoutputstream|filewriter|os\.create|o_creat|mkdir|makedirs|to_csv|shutil|` +
	`open\w*\(.*["']([wax]b?\+?|[wa]t|r\+b?|>>?)["']`)

// looksStateless reports whether the program's code shows no sign of storing data on disk.
func (p *program) looksStateless() bool {
	return p.description != nil && len(p.description.Data) == 0 && p.project.Search(usesDisk) == nil &&
		!slices.ContainsFunc(p.project.Commands(), usesDisk.MatchString)
}

// Package readahead reads a folder with many small files on all cores.
package readahead

import (
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"

	"github.com/roboconf/workbench/model/textfile"
)

// small is the size of the largest file that is read before it is needed. Larger ones are rarely scripts.
const small = 64 << 10

// dirFS is what os.DirFS returns, according to its documentation.
type dirFS interface {
	fs.StatFS
	fs.ReadFileFS
	fs.ReadDirFS
	fs.ReadLinkFS
}

// FS is os.DirFS for one load and check: it implements load.Lister and textfile.Forms. A file is read once, so later
// changes are not seen. After List, it is safe for concurrent use.
type FS struct {
	dirFS
	dir     string
	files   map[string]*file
	readers sync.WaitGroup
	closed  atomic.Bool
}

// file is a regular file that is read by the first goroutine that gets to it.
type file struct {
	name string
	once sync.Once
	text string
	form textfile.Form
	ok   bool // false if it is large or cannot be read
}

// Open returns the file system of a folder. The caller must close it.
func Open(dir string) *FS { return &FS{dirFS: os.DirFS(dir).(dirFS), dir: dir} }

// Close ends the reading in the background, and waits for that. The file system can still be used.
func (f *FS) Close() {
	f.closed.Store(true)
	f.readers.Wait()
}

// List returns the files below root in any order, without hidden ones. It starts to read those below needed.
func (f *FS) List(root, needed string) []string {
	all := f.walk(root)
	names, files := make([]string, len(all)), make([]file, 0, len(all))
	f.files = make(map[string]*file, len(all))
	for i, e := range all {
		names[i] = e.name
		if e.regular && strings.HasPrefix(e.name, needed+"/") {
			files = append(files, file{name: e.name})
			f.files[e.name] = &files[len(files)-1]
		}
	}
	var next atomic.Int64
	for range runtime.GOMAXPROCS(0) - 1 { // the caller keeps one core busy
		f.readers.Go(func() {
			for i := int(next.Add(1)); i <= len(files) && !f.closed.Load(); i = int(next.Add(1)) {
				f.read(&files[i-1])
			}
		})
	}
	return names
}

// Text returns the text of a small file that List found. For others, the caller opens the file.
func (f *FS) Text(name string) (text string, ok bool) {
	one := f.files[name]
	if one == nil {
		return "", false
	}
	f.read(one)
	return one.text, one.ok
}

// Form returns how a text that Text returned is stored.
func (f *FS) Form(name string) textfile.Form { return f.files[name].form }

// entry is a file that was found.
type entry struct {
	name    string
	regular bool
}

// walk lists the folders level by level, each level on all cores. Links to folders count as files, as in fs.WalkDir.
func (f *FS) walk(root string) (found []entry) {
	for level := []string{root}; len(level) > 0; {
		lists := make([][]fs.DirEntry, len(level))
		var next atomic.Int64
		var workers sync.WaitGroup
		for range min(runtime.GOMAXPROCS(0), len(level)) {
			workers.Go(func() {
				for i := int(next.Add(1)); i <= len(level); i = int(next.Add(1)) {
					lists[i-1], _ = f.ReadDir(level[i-1]) // the code that needs its files reports the error
				}
			})
		}
		workers.Wait()
		var below []string
		for i, list := range lists {
			for _, e := range list {
				switch name := path.Join(level[i], e.Name()); {
				case textfile.IsHidden(e.Name()):
				case e.IsDir():
					below = append(below, name)
				default:
					found = append(found, entry{name, e.Type().IsRegular()})
				}
			}
		}
		level = below
	}
	return found
}

var buffers = sync.Pool{New: func() any { return new([small + 1]byte) }}

// read reads a file with four system calls. The package os makes ten on Linux, because it offers each file to its
// network poller (os/file_unix.go, newFile).
func (f *FS) read(one *file) {
	one.once.Do(func() {
		// O_NONBLOCK, because the file may have been replaced by a named pipe since it was listed.
		fd, err := syscall.Open(filepath.Join(f.dir, one.name), syscall.O_RDONLY|syscall.O_CLOEXEC|syscall.O_NONBLOCK, 0)
		if err != nil {
			return
		}
		defer syscall.Close(fd)
		buffer := buffers.Get().(*[small + 1]byte)
		defer buffers.Put(buffer)
		for size := 0; size <= small; {
			n, err := syscall.Read(fd, buffer[size:])
			if err != nil {
				return
			}
			if n == 0 {
				one.text, one.form = textfile.Decode(buffer[:size])
				one.ok = true
				return
			}
			size += n
		}
	})
}

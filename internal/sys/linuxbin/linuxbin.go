// Package linuxbin chooses the Linux programs that containers or other hosts get.
package linuxbin

import (
	"context"
	"debug/elf"
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
)

// Program is the name of a program of a release.
type Program string

// These are the programs of a release. Workbench can also run as a manager, a broker and an agent, but is six times the
// size of Agent.
const (
	Agent     Program = "roboconf-agent"
	Workbench Program = "roboconf"
)

// Finder finds the programs of one installation. A processor is a CPU architecture, named as in GOARCH.
type Finder struct {
	// Own is the path of this program, followed by the arguments that make it run as an agent. It may be built for any
	// system.
	Own []string
	// Store is the folder for programs that the user adds, and for programs that are built on demand. It may be "".
	Store    string
	Source   Source
	Progress func(i18n.Text) // may be nil
}

// New returns the finder for this process. root is the folder of the deployments, or "" if there is none.
func New(own []string, root string, progress func(i18n.Text)) Finder {
	f := Finder{Own: own, Source: ownSource(), Progress: progress}
	if root != "" {
		f.Store = filepath.Join(filepath.Dir(root), "agents")
	}
	return f
}

// Find returns the path of the first of the programs that is installed for a processor. If none is installed, it builds
// the first one. As a last resort it returns a dynamically linked program, because many machines have the libraries.
func (f Finder) Find(ctx context.Context, processor string, programs ...Program) (string, error) {
	var dynamic []string
	for _, p := range programs {
		for _, file := range f.candidates(p, processor) {
			if err := Check(file, processor); err == nil {
				return file, nil
			} else if errors.Is(err, ErrDynamic) {
				dynamic = append(dynamic, file)
			}
		}
	}

	file, err := f.build(ctx, programs[0], processor)
	switch {
	case err == nil:
		return file, nil
	case dynamic != nil && ctx.Err() == nil:
		return dynamic[0], nil
	}

	return "", i18n.Errorf("%s for linux/%s is not installed, and cannot be built: %w; install a release, or copy "+
		"that program to %s", programs[0], processor, err, f.UserFile(programs[0], processor))
}

// Agent returns the command of an agent for a processor.
func (f Finder) Agent(ctx context.Context, processor string) ([]string, error) {
	programs := []Program{Agent}
	if len(f.Own) > 0 {
		programs = append(programs, Workbench)
	}

	file, err := f.Find(ctx, processor, programs...)
	if err != nil {
		return nil, err
	}
	if len(f.Own) > 0 && slices.Contains(f.candidates(Workbench, processor), file) {
		return append([]string{file}, f.Own[1:]...), nil
	}

	return []string{file}, nil
}

// FindUsual is like Find, for machines whose processor is unknown. It tries amd64 and the processor of this host, and
// returns nil if either works.
func (f Finder) FindUsual(ctx context.Context, programs ...Program) error {
	_, amd64Err := f.Find(ctx, "amd64", programs...)
	if _, hostErr := f.Find(ctx, runtime.GOARCH, programs...); hostErr == nil {
		return nil
	}
	return amd64Err
}

// Installed returns a finder that never builds anything, so that it answers immediately.
func (f Finder) Installed() Finder {
	f.Source = Source{}
	return f
}

// UserFile returns where the user may put a program.
func (f Finder) UserFile(p Program, processor string) string {
	return filepath.Join(f.Store, string(p)+"-linux-"+processor)
}

// candidates returns the paths at which a program may be installed, the best first.
func (f Finder) candidates(p Program, processor string) (files []string) {
	if len(f.Own) > 0 {
		self := f.Own[0]
		if p == Workbench {
			files = append(files, self)
		}

		if real, err := filepath.EvalSymlinks(self); err == nil { // on macOS, os.Executable may name a link
			self = real
		}

		bin := filepath.Dir(self)
		system := "linux-" + processor
		files = append(files, filepath.Join(bin, string(p)), filepath.Join(bin, string(p)+"-"+system),
			filepath.Join(bin, "..", "lib", "roboconf", system, string(p)))
		if file, current := f.builtFile(p, processor); current {
			files = append(files, file)
		}
	}

	if f.Store != "" {
		files = append(files, f.UserFile(p, processor))
	}

	return files
}

// ErrDynamic is the error for a dynamically linked program.
var ErrDynamic = i18n.Errorf("it is dynamically linked, but containers may lack its libraries; " +
	"build it with CGO_ENABLED=0, as make build does")

var elfMachines = map[string]elf.Machine{
	"amd64": elf.EM_X86_64, "arm64": elf.EM_AARCH64, "arm": elf.EM_ARM, "386": elf.EM_386, "riscv64": elf.EM_RISCV,
	"ppc64le": elf.EM_PPC64, "s390x": elf.EM_S390, "loong64": elf.EM_LOONGARCH,
}

// Check returns an error unless a file is a static Linux program for a processor. If the processor is unknown, any
// architecture passes.
func Check(file, processor string) error {
	in, err := os.Open(file)
	if err != nil {
		return err
	}
	defer in.Close()

	program, err := elf.NewFile(in)
	if err != nil || (program.OSABI != elf.ELFOSABI_NONE && program.OSABI != elf.ELFOSABI_LINUX) {
		return i18n.Errorf("%s is not a Linux program", file)
	}

	if wanted, known := elfMachines[processor]; known && wanted != program.Machine {
		return i18n.Errorf("%s is for another processor than %s", file, processor)
	}

	if slices.ContainsFunc(program.Progs, func(p *elf.Prog) bool { return p.Type == elf.PT_INTERP }) {
		return i18n.Errorf("%s: %w", file, ErrDynamic)
	}

	return nil
}

// Processor converts the output of uname -m into the GOARCH name. It returns "" for an unknown architecture.
func Processor(uname string) string {
	return map[string]string{
		"x86_64": "amd64", "aarch64": "arm64", "armv7l": "arm", "armv6l": "arm", "i686": "386", "riscv64": "riscv64",
	}[uname]
}

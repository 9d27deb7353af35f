# Every target says what it does; `make` alone lists them.

TOOL    := go tool -modfile=tools/go.mod
VERSION := $(shell git describe --tags --always --dirty 2>/dev/null || echo unversioned)
# TESTFLAGS reaches go test: make test TESTFLAGS='-run Format -v'
TESTFLAGS ?=
# PATIENCE is how long the tests of one package may take: those with containers take minutes, more on a busy machine.
PATIENCE ?= 45m
# Most tests wait for containers, brokers and agents. So more of them run at a time than there are cores, and the packages
# that take longest come first.
CORES   := $(shell getconf _NPROCESSORS_ONLN)
ATONCE  := -p $(shell expr 2 \* $(CORES)) -parallel $(shell expr 4 \* $(CORES))
LONGEST := ./runtime/site ./cmd/roboconf ./docker ./runtime/managerd/trouble ./cmd/roboconf/lab
# FUZZTIME is how long each fuzz target runs.
FUZZTIME ?= 20s

# DOCUMENTED are the packages whose tests named Fresh hold a generated document.
DOCUMENTED := ./cmd/roboconf ./editor/compose ./internal/archtest ./internal/targetkeys ./simulator/scenario ./tui
# CATALOGUE has the table of findings, which the documents are made from.
CATALOGUE := ./model/diag

.DEFAULT_GOAL := help
.PHONY: help build run test test-openstack test-kills check fmt fmt-check vet staticcheck race shell fresh screenshots bench bench-compare contest fuzz golden generate audit dist try-package clean

help: ## list the targets
	@awk -F ':.*## ' '/^[a-z-]+:.*## / {printf "  make %-15s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

build: ## make bin/roboconf; needs only Go
	CGO_ENABLED=0 go build -trimpath -ldflags '-s -w -X main.version=$(VERSION)' -o bin/ ./cmd/...

run: build ## open the workbench on samples/lamp
	bin/roboconf samples/lamp

test: ## run the tests; what this machine lacks is named, then skipped
	@go run ./internal/testenv/what
	tools/leave-no-images.sh go test -timeout $(PATIENCE) $(ATONCE) $(TESTFLAGS) $(LONGEST) ./...

test-openstack: ## hold the real services of OpenStack against the contract of targets; needs root, 2 GB of memory, Debian's packages
	tools/openstack/run.sh go test -count=1 -timeout $(PATIENCE) -run RealServices -v $(TESTFLAGS) ./runtime/target/openstack

test-kills: ## kill client, manager, agents and connections at every step of a push to hosts; needs a container engine
	ROBOCONF_EVERY_STEP=1 tools/leave-no-images.sh go test -count=1 -timeout $(PATIENCE) -run KilledAtEveryStep -v $(TESTFLAGS) ./cmd/roboconf

check: fmt-check vet staticcheck shell fresh race ## everything that must be green before a change goes in

fmt: ## lay the Go files out
	$(TOOL) gofumpt -w $$(git ls-files '*.go')

fmt-check: ## name the Go files that are not laid out
	@files=$$($(TOOL) gofumpt -l $$(git ls-files '*.go')); \
	test -z "$$files" || { echo "run make fmt:"; echo "$$files"; exit 1; }

vet: ## go vet
	go vet ./...

staticcheck: ## staticcheck
	$(TOOL) staticcheck ./...

shell: ## shellcheck on the scripts, where it is installed; data of earlier versions stay as they were
	@if command -v shellcheck >/dev/null; then git ls-files '*.sh' .ci/run ':!testdata' | xargs shellcheck; \
	else echo "shellcheck is not installed: the scripts are not checked"; fi

# Without GORACE, each program that a test starts waits for a second before it exits (Data Race Detector, Options).
race: ## the tests under the race detector, without what other programs take long for
	GORACE=atexit_sleep_ms=0 go test -race -short -timeout $(PATIENCE) $(TESTFLAGS) ./...

fresh: ## see that the generated files are those of today
	go test -run Fresh $(CATALOGUE) $(DOCUMENTED)

generate: ## write the generated files again
	go generate $(CATALOGUE)
	go test -run Fresh $(DOCUMENTED) -update

screenshots: ## paint the pictures of docs/pictures.md again
	go test -run FreshScreenshots ./tui -update

bench: ## run the benchmarks; compare two runs with: go tool -modfile=tools/go.mod benchstat OLD NEW
	go test -run '^$$' -bench . -benchmem ./...

bench-compare: ## run benchmarks of the commit BASE and of this tree in turn, print ratios; PACKAGES, BENCH select others
	tools/bench-compare.sh $(BASE)

contest: build ## compare terminal, start-up and check with lazygit, micro and the validator of Compose files
	go build -o bin/contest/compose github.com/compose-spec/compose-go/v2/cmd
	cd tools/contest && go build -o ../../bin/contest/ . github.com/jesseduffield/lazygit github.com/zyedidia/micro/v2/cmd/micro
	bin/contest/contest bin/roboconf bin/contest/lazygit bin/contest/micro bin/contest/compose

fuzz: ## run every fuzz target for FUZZTIME
	@git grep -hoE '^func Fuzz[A-Za-z0-9_]+' -- '*_test.go' >/dev/null || exit 0; \
	git grep -oE '^func Fuzz[A-Za-z0-9_]+' -- '*_test.go' | sed 's/:func /:/' | while IFS=: read -r file name; do \
		echo "== $$name ($$(dirname "$$file"))"; \
		go test -run '^$$' -fuzz "^$$name\$$" -fuzztime $(FUZZTIME) -fuzzminimizetime 20x "./$$(dirname "$$file")" || exit 1; \
	done

golden: ## rewrite the golden files; read the difference before you commit it
	go test $$(git grep -l internal/golden -- '*_test.go' | xargs -n1 dirname | sort -u | sed 's|^|./|') -update
	git diff --stat

audit: ## look for known vulnerabilities in what we depend on; needs the network
	$(TOOL) govulncheck ./...

dist: ## build the archives and packages of a release into dist/; PLATFORMS=linux/amd64 builds that one only
	tools/dist.sh $(PLATFORMS)

try-package: ## build the Debian package, install, use and remove it in a container
	tools/leave-no-images.sh tools/try-package.sh

clean: ## remove what was built
	rm -rf bin dist

# Every target says what it does; `make` alone lists them.

# go tool ignores -trimpath, so it would compile the standard library a second time.
TOOL    := go run -modfile=tools/go.mod
VERSION := $(shell git describe --tags --always --dirty 2>/dev/null || echo unversioned)
# One set of flags for programs, tests and checks, so that they share the build cache, also between clones.
export CGO_ENABLED := 0
# Debug information takes an eighth of the compilation, and the programs are stripped anyway. The SDKs of clouds mostly
# wait for the network, so they are not optimised. tools/dist.sh has its own flags for releases.
SDKS    := github.com/aws github.com/Azure github.com/AzureAD github.com/gophercloud github.com/vmware k8s.io
FLAGS   := -trimpath -gcflags=all=-dwarf=false $(foreach sdk,$(SDKS),"-gcflags=$(sdk)/...=-N -l -dwarf=false")
export GOFLAGS := $(strip $(subst $(FLAGS),,$(shell go env GOFLAGS)) $(FLAGS))
# Programs have the time of their commit, whatever go env says: it decides which one replaces a manager.
STAMP   := -buildvcs=$(if $(filter unversioned,$(VERSION)),false,auto) -ldflags '-s -w -X main.version=$(VERSION)'
BUILD   := go build $(STAMP)
# SOURCE tells bin/roboconf where to build the Linux programs that it lacks.
SOURCE  := github.com/roboconf/workbench/internal/sys/linuxbin.sourceDir=$(CURDIR)
STAMP_WITH_SOURCE := $(subst -s -w,-s -w -X "$(SOURCE)",$(STAMP))
# TIMES=1 prints the times of the packages and of the slowest tests.
TIMES ?=
TESTRUN := go run ./internal/testing/testrun $(if $(TIMES),-times)
# PACKAGES and TESTFLAGS select tests: make test PACKAGES=./model/... TESTFLAGS='-run Format -v'
PACKAGES ?=
TESTFLAGS ?=
# FULL=1 makes make test run all cases, as make stories does.
FULL ?=
# RACE=1 runs the tests of make e2e under the race detector. RETRY is how many failed ones may run once more.
RACE ?=
RETRY ?= 0
# SHARE is the share of .ci/long-tests that make long-tests runs. Without it, the current commit chooses one.
SHARE ?=
# FUZZTIME is how long each fuzz target runs.
FUZZTIME ?= 20s

# E2E are the packages of make e2e. The longest is first, so that the others run beside it in turn. e2e/swarm watches
# the network of this host, so it must not meet Podman in e2e/deployment.
E2E := ./e2e/cli ./e2e/swarm ./e2e/kubernetes ./e2e/projects ./e2e/...
# ALL are the packages of make test. The longest are first, so that none of them ends alone on one core.
ALL := ./tui ./cmd/roboconf ./simulator/... ./runtime/... ./...
# SAMPLED are the packages in which -short selects a fixed sample of the cases.
SAMPLED = $(addprefix ./,$(sort $(dir $(shell git grep -l -e 'testing\.Short()' -e 'seed\.Sample' -- '*_test.go' ':!e2e' ':!internal/testing/archtest'))))
# DOCUMENTED are the packages whose tests named Fresh hold a generated document.
DOCUMENTED := ./cmd/roboconf ./editor/compose ./editor/detect/all ./internal/testing/archtest ./internal/config/targetkeys ./runtime/api ./simulator/scenario ./tui
# CATALOGUE has the table of findings, which the documents are made from.
CATALOGUE := ./model/diag

.DEFAULT_GOAL := help
.PHONY: help env build run test e2e e2e-setup long-tests soak test-kills test-kubernetes test-openstack check fmt fmt-check vet staticcheck race stories shell java fresh
.PHONY: compile compile-race screenshots animation bench bench-compare contest fuzz golden generate audit dist try-package clean
.PHONY: tidy-check workflows coverage linux-programs cross cross-types stand-ins remove-stand-ins try-projects

help: ## list the targets
	@awk -F ':.*## ' '/^[a-z0-9-]+:.*## / {printf "  make %-16s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

env: ## print the settings with which the go command shares the build cache of make: eval "$(make env)"
	@echo "export CGO_ENABLED=0 GOFLAGS='"'$(GOFLAGS)'"'"

build: ## make bin/roboconf; needs only Go
	@rm -f bin/roboconf*-linux-*
	@tools/build.sh bin $(STAMP_WITH_SOURCE)

linux-programs: build ## add the Linux programs for amd64 and arm64 to bin/; otherwise roboconf builds them on demand
	for arch in amd64 arm64; do for program in roboconf roboconf-agent; do \
		GOOS=linux GOARCH=$$arch $(BUILD) -o bin/$$program-linux-$$arch ./cmd/$$program || exit 1; \
	done; done

cross: ## see that roboconf builds for macOS and Windows; without optimisation, which takes less time
	for system in darwin/arm64 windows/amd64; do \
		GOOS=$${system%/*} GOARCH=$${system#*/} $(BUILD) -gcflags='all=-N -l -dwarf=false' -o bin/cross/ ./cmd/... || exit 1; \
	done

cross-types: ## the quick form of make cross: check the types for macOS and Windows, without building
	go build -o bin/typecheck ./internal/testing/typecheck
	GOOS=darwin GOARCH=arm64 bin/typecheck ./cmd/...
	GOOS=windows GOARCH=amd64 bin/typecheck ./cmd/...

compile: build ## compile the tests into the build cache, without running them
	go list -export -test ./... >/dev/null

compile-race: ## the same for make race and make e2e RACE=1
	CGO_ENABLED=1 go list -race -tags e2e -export -test ./... >/dev/null

run: ## build, and open the workbench on samples/lamp; without a terminal, simulate that sample
	@rm -f bin/roboconf*-linux-*
	@tools/run.sh $(STAMP_WITH_SOURCE)

# Tests, their linker and the linters trade memory for time.
test race stories: export GOGC ?= 400
staticcheck: export GOGC ?= 200
# The compiler collects its garbage only near this limit, which only the largest packages reach.
compile compile-race vet: export GOGC = off
compile compile-race vet: export GOMEMLIMIT ?= 2GiB

test: ## run the tests that need only Go
	$(TESTRUN) $(or $(PACKAGES),$(ALL)) -- $(if $(FULL),,-short) $(TESTFLAGS)

e2e: e2e-setup ## run the tests with containers, hosts, brokers and editors; what this machine lacks is named and skipped
	$(TESTRUN) -tags e2e $(if $(RACE),-race) -retry $(RETRY) $(or $(PACKAGES),$(E2E)) -- -count=1 -timeout 50m -p 2 -parallel 2 $(TESTFLAGS)

e2e-setup: build ## build and check the programs and images of make e2e
	$(if $(RACE),CGO_ENABLED=1 $(BUILD) -race -o bin/race/ ./cmd/roboconf)
	$(subst -s -w,-s -w -X $(shell go list -m)/internal/i18n.pseudoLocale=on,$(BUILD)) -o bin/nonsense/ ./cmd/...
	go -C tools/ec2fake build -ldflags '-s -w' -o ../../bin/ec2fake .
	go -C tools/openapi build -ldflags '-s -w' -o ../../bin/ tool
	$(BUILD) -o bin/library ./testdata/released/library
	GOOS=linux $(BUILD) -o bin/project-server ./e2e/projects/server
	go run ./e2e/prepare

long-tests: e2e-setup ## run the share of the long tests that CI runs for this commit; SHARE=N selects another one
	tools/long-tests.sh run '$(SHARE)' $(if $(TIMES),-times) $(if $(RACE),-race) -retry $(RETRY)

soak: e2e-setup ## run all tests with new seeds and with kills at every step, ROUNDS times
	go run ./e2e/prepare -soak
	tools/soak.sh $(TESTFLAGS)

test-kills: e2e-setup ## the part of make soak that kills client, manager, agents and connections at every step of a push
	$(TESTRUN) -tags e2e,soak ./e2e/cli -- -count=1 -timeout 1h -run KilledAtEveryStep $(TESTFLAGS)

test-kubernetes: build ## run the tests on a real Kubernetes of two nodes; needs root, Debian's packages and micromamba
	tools/install-kubernetes.sh
	ROBOCONF_REQUIRE=all go test -tags e2e,soak -count=1 -timeout 1h -p 1 -v $(TESTFLAGS) $(or $(PACKAGES),./e2e/kubernetes) $(if $(RECORD),-record)

test-openstack: ## hold the real services of OpenStack against the contract of targets; needs root, 2 GB of memory, Debian's packages
	tools/openstack/run.sh go test -tags e2e,soak -count=1 -timeout 45m -run RealServices -v $(TESTFLAGS) ./e2e/openstack

check: fmt-check tidy-check vet staticcheck shell java workflows race stories ## everything that must be green before a change goes in, besides test and e2e

fmt: ## lay the Go files out
	$(TOOL) mvdan.cc/gofumpt -w $$(git ls-files '*.go')

fmt-check: ## name the Go files that are not laid out
	@files=$$($(TOOL) mvdan.cc/gofumpt -l $$(git ls-files '*.go')); \
	test -z "$$files" || { echo "run make fmt:"; echo "$$files"; exit 1; }

tidy-check: ## see that go.mod and go.sum list exactly what the code needs
	go mod tidy -diff

vet: ## go vet
	go vet -tags e2e,soak ./...
	go vet -tags preview ./cmd/roboconf

staticcheck: ## staticcheck
	$(TOOL) honnef.co/go/tools/cmd/staticcheck -tags e2e,soak ./...

shell: ## shellcheck on the scripts, where it is installed; data of earlier versions stay as they were
	@if command -v shellcheck >/dev/null; then git ls-files '*.sh' .ci/run ':!testdata' ':!samples/*/packages/*' | xargs shellcheck; \
	else echo "shellcheck is not installed: the scripts are not checked"; fi

java: ## checkstyle on the Java of the sample storm, where it is installed; its build runs the linter of javac
	@if command -v checkstyle >/dev/null; then checkstyle -c tools/checkstyle.xml samples/storm/topology/*.java; \
	else echo "checkstyle is not installed: the Java files are not checked"; fi

workflows: ## actionlint on the workflows of GitHub Actions, where it is installed
	@if command -v actionlint >/dev/null; then actionlint; \
	else echo "actionlint is not installed: the workflows are not checked"; fi

coverage: ## run the tests of make test, print the coverage of each package, and write bin/coverage.html
	@mkdir -p bin
	go test -vet=off -short -coverprofile=bin/coverage.out $(or $(PACKAGES),./...) $(TESTFLAGS)
	go tool cover -html=bin/coverage.out -o bin/coverage.html

race: ## the tests of make test under the race detector
	$(TESTRUN) -race $(or $(PACKAGES),$(ALL)) -- -short -timeout 20m $(TESTFLAGS)

stories: ## all random stories and kill points, of which make test runs a sample
	$(TESTRUN) $(or $(PACKAGES),$(SAMPLED)) -- $(TESTFLAGS)

fresh: ## see that the generated files are those of today
	go test -run Fresh $(CATALOGUE) $(DOCUMENTED)

generate: ## write the generated files again
	go generate $(CATALOGUE)
	go test -run Fresh $(DOCUMENTED) -update

screenshots: ## paint the images of docs/screenshots.md again
	go test -run FreshScreenshots ./tui -update

animation: build ## record the animation of the README again, from bin/roboconf in a pseudo terminal
	go run ./internal/testing/animation bin/roboconf samples/lamp docs/images/demo.gif

bench: e2e-setup ## run the benchmarks; compare two runs with: go tool -modfile=tools/go.mod benchstat OLD NEW
	go test -tags e2e -run '^$$' -bench . -benchmem ./...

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
	go test $$(git grep -l internal/testing/golden -- '*_test.go' | xargs -n1 dirname | sort -u | sed 's|^|./|') -update
	git diff --stat

audit: ## look for known vulnerabilities in what we depend on; needs the network
	$(TOOL) golang.org/x/vuln/cmd/govulncheck ./...

dist: ## build the archives and packages of a release into dist/; PLATFORMS=linux/amd64 builds that one only
	tools/dist.sh $(PLATFORMS)

try-package: ## build the Debian package, install, use and remove it in a container
	BUILD_FLAGS='$(FLAGS)' tools/try-package.sh

stand-ins: ## imitate official images on a machine without a registry; IMAGES or the projects in DIR select them
	tools/stand-ins/stand-ins.sh $(IMAGES)

remove-stand-ins: ## remove the images of make stand-ins
	tools/stand-ins/stand-ins.sh --remove

try-projects: $(if $(filter docker,$(WITH))$(ROBOCONF),,build) ## start each project in DIR and request its page; WITH=docker uses Docker instead
	@tools/try-projects.sh "$(DIR)" $(PROJECTS)

clean: ## remove what was built
	rm -rf bin dist

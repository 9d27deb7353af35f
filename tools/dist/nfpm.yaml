# The packages for Debian and for Fedora. tools/dist.sh runs nfpm in the tree that it also packs into the archives; VERSION and ARCH come from there.
name: roboconf
version: ${VERSION}
arch: ${ARCH}
section: devel
maintainer: Roboconf Workbench <https://github.com/roboconf/workbench>
description: |
  Design, simulate and run distributed applications
  Roboconf Workbench describes a distributed application as a graph of components,
  simulates its deployment, and runs it on containers or processes of this host.
  The package has the program roboconf and the agent of remote machines, roboconf-agent.
homepage: https://github.com/roboconf/workbench
license: Apache-2.0
umask: 0o022
rpm:
  buildhost: localhost
overrides:
  deb:
    suggests:
      - docker.io
contents:
  - src: bin/*
    dst: /usr/bin/
  - src: lib/roboconf
    dst: /usr/lib/roboconf
    type: tree
  - src: share/man/man1/*
    dst: /usr/share/man/man1/
  - src: share/man/man8/*
    dst: /usr/share/man/man8/
  - src: share/bash-completion/completions/roboconf
    dst: /usr/share/bash-completion/completions/roboconf
  - src: share/fish/vendor_completions.d/roboconf.fish
    dst: /usr/share/fish/vendor_completions.d/roboconf.fish
  - src: share/zsh/site-functions/_roboconf
    dst: /usr/share/zsh/vendor-completions/_roboconf
    packager: deb
  - src: share/zsh/site-functions/_roboconf
    dst: /usr/share/zsh/site-functions/_roboconf
    packager: rpm
  - src: share/doc/roboconf/LICENSE
    dst: /usr/share/doc/roboconf/copyright
    packager: deb
  - src: share/doc/roboconf/LICENSE
    dst: /usr/share/doc/roboconf/LICENSE
    packager: rpm
  - src: share/doc/roboconf/third-party-licenses.txt
    dst: /usr/share/doc/roboconf/third-party-licenses.txt

ARG BASE
FROM $BASE
# The base of the tags with "alpine". The programs of Debian and conda-forge need glibc.
COPY --from=stand-in:programs /out/glibc /

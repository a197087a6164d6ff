# docker build --tag opshost .                                the static executable alone, for scripts and fleets
# docker build --target files --output build/packages .       the executable, the .deb, the .rpm and the .tar.gz
# docker build --target test --tag opshost-test .             the source with its tools; it runs `make test`
# The base is Debian 12 or 13. docs/start/install.md has the details.
ARG BASE=docker.io/library/debian:13-slim

FROM ${BASE} AS toolchain
WORKDIR /src
COPY packages.txt ./
COPY tools/install-packages tools/install-toolchain tools/
COPY --from=docker.io/mambaorg/micromamba:2 /bin/micromamba /usr/local/bin/
RUN tools/install-packages packages.txt:build packages.txt:image && tools/install-toolchain

FROM toolchain AS test
RUN tools/install-packages packages.txt:test packages.txt:try-mysql \
  && useradd --create-home tester \
  && install --directory --owner tester /src /src/build /src/tools
COPY --chown=tester . .
USER tester
CMD ["make", "test"]

FROM toolchain AS static
COPY . .
RUN tools/static

FROM static AS packages
RUN tools/install-packages packages.txt:package \
  && OPSHOST_BUILD_ROOT=none tools/package "$(dpkg --print-architecture)"

FROM scratch AS files
COPY --from=packages /src/build/static/opshost /src/build/packages/ /

FROM static AS root
RUN mkdir -p /image/etc/ssl/certs /image/usr/bin /image/home/opshost/.local/state /image/tmp \
  && cp build/static/opshost /image/usr/bin/ \
  && cp /etc/ssl/certs/ca-certificates.crt /image/etc/ssl/certs/ \
  && install -D --mode 644 --target-directory /image/usr/share/doc/opshost LICENSE NOTICE \
  && echo opshost:x:65532:65532::/home/opshost:/nonexistent >/image/etc/passwd \
  && echo opshost:x:65532: >/image/etc/group \
  && chown -R 65532:65532 /image/home/opshost \
  && chmod 1777 /image/tmp

FROM scratch AS image
COPY --from=root /image/ /
USER 65532:65532
WORKDIR /home/opshost
ENTRYPOINT ["opshost"]
CMD ["help"]

# Runs tenure as PID 1 of a container, with a program under it. Build it from the root of the
# repository: docker build -f examples/container/Dockerfile -t tenure-example .

FROM golang:1.27 AS build
WORKDIR /src
COPY . .
# Disable cgo to get a static binary with no dependencies.
RUN cd cmd/tenure && CGO_ENABLED=0 GOWORK=off go build -trimpath -o /out/tenure .
# The licenses of the code in the binary require their notices in every copy of the image.
RUN GOWORK=off tools/packages/notices "linux-$(go env GOARCH)" >/out/third-party-licenses.txt && cp LICENSE /out/copyright

# The image needs a shell for --pre-stop, --health-cmd and the example program.
FROM alpine:3.22
COPY --from=build /out/tenure /usr/local/bin/tenure
COPY --from=build /out/copyright /out/third-party-licenses.txt /usr/share/doc/tenure/
COPY examples/container/work /usr/local/bin/work
RUN mkdir /data && chown 65532:65532 /data
USER 65532:65532
# The store "local" is in the home directory.
ENV HOME=/data
# Use the exec form. With the shell form, the shell would be PID 1 and would not forward signals.
ENTRYPOINT ["tenure"]
CMD ["run", "nightly", "--", "work"]

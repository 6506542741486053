# Tries a program on its own system: it checks a job file and, except on Windows, runs it in a dev cluster.
#
# usage: smoke.sh PROGRAM
set -euxo pipefail
program=$(realpath "$1")
dir=$(mktemp -d)
trap 'cd /; rm -r "$dir"' EXIT
cd "$dir"

cat >hello.hcl <<'END'
job "hello" {
  type = "batch"
  task "greet" {
    driver = "raw_exec"
    config {
      command = "/bin/echo"
      args    = [upper("hello")]
    }
  }
}
END

"$program" version
"$program" job run -output hello.hcl | grep HELLO
"$program" tls init -dir tls
[[ $program != *.exe ]] || exit 0

export NOMAD_ADDR=http://127.0.0.1:4646
"$program" dev -detach -servers 1 -clients 1
trap '"$program" dev stop -http-port 4646; cd /; rm -r "$dir"' EXIT
"$program" job run -wait hello.hcl
"$program" alloc logs -job hello | grep HELLO

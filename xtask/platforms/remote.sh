# Has the program of another system plan, run, follow and stop a job of a Linux cluster. Needs its own network and PID namespaces.
#
# usage: remote.sh windows|static PROGRAM LINUX-PROGRAM
set -eEuo pipefail
[ $$ = 1 ] || { echo 'this needs a PID namespace of its own' >&2; exit 2; }
kind=$1 program=$2 linux=$3
root=$(mktemp -d)
trap 'echo "failed at line $LINENO: $BASH_COMMAND" >&2; tail "$root/agent.log" >&2' ERR
trap 'cd /; umount --lazy "$root"; rmdir "$root"' EXIT
mount -t tmpfs none "$root"
ip link set lo up
mkdir -p "$root/laptop/my jobs"
cd "$root/laptop"

if [ "$kind" = windows ]; then
  job='my jobs\web app.nomad.hcl'
  remote() { env -u XDG_CONFIG_HOME WINEPREFIX="$root/wine" WINEDEBUG=-all wine "$program" "$@"; }
  mkdir "$root/wine"
  WINEPREFIX=$root/wine wineserver --persistent
  remote version >"$root/wine.log" 2>&1
else
  job='my jobs/web app.nomad.hcl'
  cp "$program" nomadctl
  remote() { env -i HOME=/ "$(command -v chroot)" . /nomadctl "$@"; }
fi

# Passes if a command has an exit code, and prints a line that matches a pattern.
expect() {
  local code=$1 pattern=$2 status=0
  "${@:3}" >"$root/said" 2>&1 || status=$?
  [ "$status" = "$code" ] && grep -q -- "$pattern" "$root/said" && return
  echo "${*:3}: exit code $status, and not $code with '$pattern'" >&2
  cat "$root/said" >&2
  return 1
}

await() {
  for _ in {1..120}; do "$@" &>/dev/null && return; sleep 0.5; done
  "$@"
}

"$linux" tls init -dir tls >/dev/null
cat >"$root/agent.hcl" <<END
data_dir  = "$root/data"
bind_addr = "127.0.0.1"
server {
  enabled          = true
  bootstrap_expect = 1
}
client {
  enabled       = true
  cgroup_parent = "nomadctl-${root##*.}"
}
plugin "raw_exec" {
  config { enabled = true }
}
tls {
  http      = true
  rpc       = true
  ca_file   = "$PWD/tls/ca.pem"
  cert_file = "$PWD/tls/agent.pem"
  key_file  = "$PWD/tls/agent-key.pem"
}
END
"$linux" agent -config "$root/agent.hcl" &>"$root/agent.log" &
agent=$!
await expect 0 ready "$linux" node status -address "unix://$root/data/http.sock"

printf 'grüß dich' >'my jobs/greeting.txt'
sed 's/$/\r/' >'my jobs/web app.nomad.hcl' <<'END'
job "web" {
  group "g" {
    update { min_healthy_time = "1s" }
    task "t" {
      driver = "raw_exec"
      env { GREETING = file("my jobs/greeting.txt") }
      config {
        command = "/bin/sh"
        args    = ["-c", "echo $GREETING; touch news; exec tail -f news"]
      }
    }
  }
}
END

use_cluster() {
  local name=$1 address=$2
  remote context add "$name" -address "$address" -ca-cert tls/ca.pem -client-cert tls/cli.pem -client-key tls/cli-key.pem
  remote context use "$name"
  expect 1 '+ Job: "web"' remote job plan "$job"
  expect 0 successful remote job run "$job"
  expect 0 '^web$' remote job inspect -t '{{.ID}}' web
  expect 0 '^web' remote __complete powershell =nomadctl =job =status =

  remote alloc logs -f -job web >"$root/followed" &
  local follower=$!
  await grep 'grüß dich' "$root/followed"
  echo later | expect 7 '^later$' remote alloc exec -job web /bin/sh -c 'tee -a news; exit 7'
  await grep later "$root/followed"

  expect 0 complete remote job stop web
  wait $follower
  remote job stop -purge -detach web
  "$linux" system gc -address "unix://$root/data/http.sock"
}

use_cluster https https://127.0.0.1:4646
use_cluster quic quic://127.0.0.1:4647
remote operator snapshot save 'my jobs/state.snap'
expect 0 Index remote operator snapshot inspect 'my jobs/state.snap'

nft 'table inet closed { chain input { type filter hook input priority 0; udp dport 4647 drop; }; }'
expect 0 alive remote server members
nft delete table inet closed

if [ "$kind" = windows ]; then
  expect 1 WSL2 remote dev -watch "$job"
  expect 1 WSL2 remote agent -config agent.hcl
  SHELL=cmd.exe expect 0 '^locked' remote var lock deploys echo locked
  # A child that is started at once ends with the program.
  SHELL=cmd.exe expect 0 '^started' remote var lock deploys 'start /b cmd /c "for /l %i in (1,0,2) do @rem" & echo started'
fi
kill $agent
wait $agent || true
echo "the $kind program has passed"

# Functions for scenarios about hosts and clocks; testdata/compare/README.md describes them.

# Unlike `!`, this ends the scenario when it fails.
not() { ! run_command "$@"; }

set_clock() {
  echo "$2" >/run/clock.new
  mv /run/clock.new "/run/clock.$1"
}

# Prints the variables that give an agent a date of its own.
clock_of() {
  needs clocks || return 0
  [ -e "/run/clock.$1" ] || set_clock "$1" +0
  echo "LD_PRELOAD=$(echo /usr/lib/*/faketime/libfaketimeMT.so.1) FAKETIME_TIMESTAMP_FILE=/run/clock.$1"
  echo FAKETIME_CACHE_DURATION=1 FAKETIME_DONT_FAKE_MONOTONIC=1 NO_FAKE_STAT=1
}

run_shell_job() {
  local image=
  [ "$3" != docker ] || image='image = "busybox:1"'
  nomad job run -detach - <<END
job "$1" {
  type = "$2"
  group "g" {
    ${GROUP:-}
    task "t" {
      driver = "$3"
      config {
        $image
        command = "/bin/sh"
        args    = ["-c", "$4"]
      }
      ${TASK:-}
    }
  }
}
END
}

run_web_job() {
  GROUP="network {
      mode = \"bridge\"
      port \"http\" { static = $4 }
    }
    service {
      name     = \"$1\"
      provider = \"nomad\"
      port     = \"http\"
    }
    ${GROUP:-}" run_shell_job "$1" "$2" "$3" "cd \$NOMAD_TASK_DIR; echo hi >index.html; exec busybox httpd -f -p $4"
}

answers() { request --max-time 1 "http://$1/"; }

in_task() { nomad alloc exec -i=false -t=false -task t "$(alloc_id "$1")" "${@:2}"; }

has_condition() { api "node/$(node_id c1)" | jq -e ".Conditions // [] | any(.Kind == \"$1\")"; }

sidecar() {
  echo "service {
    name     = \"$1\"
    provider = \"nomad\"
    port     = \"8000\"
    connect {
      sidecar_service {
        proxy {"
  [ -z "${2:-}" ] || printf 'upstreams {\n destination_name = "%s"\n local_bind_port = 8080\n}\n' "$2"
  printf '}\n}\n}\n}\n'
}

meshed() {
  echo 'network { mode = "bridge" }'
  sidecar "$@"
}

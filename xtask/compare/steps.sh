# The functions that scenarios call; testdata/compare/README.md describes them.
#
# A command sees the local variables of the function that runs it, so those begin with an underscore.

run_command() {
  if [ $# = 1 ]; then eval "$1"; else "$@"; fi
}

# Observations

normalize() {
  sed -E 's/[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}/<id>/g
    s/[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9:.]{8,}(Z|[+-][0-9:]{5})/<time>/g
    s/\b(2[0-9]{4}|3[01][0-9]{3}|32000)\b/<port>/g'
}

observe_through() {
  local _filter=$1 _name=$2 _output _status=0
  _output=$(run_command "${@:3}") || _status=$?
  echo "[${SECONDS}s] observed $_name" >&2
  {
    echo "-- $_name --"
    [ -z "$_output" ] || "$_filter" <<<"$_output"
    [ $_status = 0 ] || echo "[exit code $_status]"
  } >>/run/work/.harness/observations
}

observe() { observe_through normalize "$@"; }

observe_exact() { observe_through cat "$@"; }

observe_exit() {
  local _status=0
  (run_command "${@:2}") >&2 || _status=$?
  observe_exact "$1" echo "[exit code $_status]"
}

# Requests

request() { curl --silent --show-error --fail-with-body --globoff --max-time 30 "$@"; }

api() { request -H "X-Nomad-Token: ${NOMAD_TOKEN:-}" "http://127.0.0.1:4646/v1/$1" "${@:2}"; }

# Consul limits connections by source address, and an agent may have used up those of 127.0.0.1.
consul_api() { request --interface 127.0.0.2 "http://127.0.0.1:8500/v1/$1" "${@:2}"; }

vault_api() { request -H "X-Vault-Token: $VAULT_TOKEN" "http://127.0.0.1:8200/v1/$1" "${@:2}"; }

# Waiting

await() {
  local _deadline=$((SECONDS + ${WAIT:-60})) _log=/run/tmp/await.$BASHPID
  until run_command "$@" >"$_log" 2>&1; do
    if ((SECONDS >= _deadline)); then
      tail -n 5 "$_log" >&2
      echo "[${SECONDS}s] timed out waiting for: $*" >&2
      return 1
    fi
    sleep 0.4
  done
}

# Starting jq costs more than the request, so it only sees answers that have changed.
answer_matches() {
  local previous=$_answer
  _answer=$(api "$1") && [ "$_answer" != "$previous" ] && jq -e "$2" <<<"$_answer"
}

await_api() {
  local _answer=
  await answer_matches "$1" "$2"
}

await_allocs() { await_api "job/$1/allocations" "map(select(.ClientStatus == \"$2\")) | length == $3"; }

await_deployment() { await_api "job/$1/deployments" "any(.JobVersion == $2 and .Status == \"$3\")"; }

scheduler_state() { api '{evaluations,allocations,deployments}?namespace=*' --no-globoff "$@"; }

# Compares indexes rather than bodies, because Nomad writes maps in a random order.
is_settled_for() {
  local previous=$_state now=${EPOCHREALTIME/./}
  _state=$(scheduler_state --include | grep -i '^x-nomad-index:') || return 1
  [ "$_state" = "$previous" ] || _changed_at=$now
  ((now - _changed_at >= $1 * 1000000)) || return 1

  scheduler_state | jq -e --slurp '
    (.[0] | all(.Status != "pending" or (.WaitUntil // "") > (now | todate))) and
    (.[1] | all(.ClientStatus != "pending" and (.ClientStatus != "running" or .DesiredStatus == "run")))
  '
}

settle() {
  local _state= _changed_at=0
  await is_settled_for "${1:-3}"
}

# Nodes, allocations and tasks

node_id() { api nodes | jq -er ".[] | select(.Name == \"$1\").ID"; }

allocs() {
  api "job/$1/allocations" | jq -r '.[] | "\(.Name) v\(.JobVersion) \(.DesiredStatus) \(.ClientStatus)"' | sort
}

# Arguments: a job, a jq condition for its allocations, and a jq filter for the newest that meets it.
newest_alloc() { api "job/$1/allocations" | jq -er "map(select($2)) | max_by(.CreateIndex) | values | $3"; }

alloc_id() { newest_alloc "$1" "true ${2:+and .TaskGroup == \"$2\"}" .ID; }

alloc_dir() {
  local id
  id=$(alloc_id "$@") && ls -d /run/agents/*/alloc/"$id"
}

task_log() {
  local id
  id=$(newest_alloc "$1" ".TaskStates[\"$2\"]" .ID) && cat /run/agents/*/alloc/"$id/alloc/logs/$2.${3:-stdout}".[0-9]*
}

task_events() { newest_alloc "$1" ".TaskStates[\"$2\"]" ".TaskStates[\"$2\"].Events[].Type"; }

# Keeps what explains a failure, since the agents' directories vanish with the run.
save_state() {
  api '{nodes,evaluations,allocations,deployments}?namespace=*&pretty' --no-globoff --max-time 3 -o 'logs/#1.json'
  (cd /run/agents && find ./*/alloc/*/alloc/logs -type f -size +0 -size -1024k -exec cp --parents -t /run/work/logs {} +)
}

# Background processes

# The subshell detaches the process, so that a scenario's `wait` does not include it.
spawn() {
  (
    setsid env --default-signal "${@:2}" >>"/run/work/logs/$1.log" 2>&1 &
    echo $! >"/run/pids/$1"
  )
}

pid_of() { echo "$(<"/run/pids/$1")"; }

is_running() { kill -0 "$(pid_of "$1")" 2>/dev/null; }

terminate() {
  kill -s "${2:-TERM}" "$(pid_of "$1")"
  await "! is_running $1"
}

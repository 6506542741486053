# The steps of generated sequences, sourced in a scenario's setup. Several jobs go through their steps side by side.
#
# No result depends on the choice of a node: c1 takes only system jobs, and only one of c2 and c3 is eligible at a time.

sequence_jobs=() step=0 active=c2 spare=c3
mkdir starts pids crashed

# Nomad runs a process for each task, whose idle threads and garbage collections add up.
export GOMAXPROCS=1 GOGC=400

cat >agent.hcl <<END
client {
  cpu_total_compute = 400000
  memory_total_mb   = 64000
  gc_max_allocs     = 1000

  # The host's disk must not cause a collection of data that is still to be handed on.
  gc_disk_usage_threshold  = 100
  gc_inode_usage_threshold = 100
}
telemetry {
  collection_interval = "10m"
}
END
cat >server.hcl <<END
server {
  heartbeat_grace      = "5m"
  job_tracked_versions = 20
}
END

set_eligibility() {
  local id
  id=$(node_id "$1")
  api "node/$id/eligibility" -d "{\"NodeID\": \"$id\", \"Eligibility\": \"$2\"}" >/dev/null
}

# Runs the first version of a job. Arguments: name, type, count, features.
define() {
  local job=$1
  if ((${#sequence_jobs[@]} == 0)); then set_eligibility $spare ineligible; fi
  sequence_jobs+=("$job")

  mkdir "$job"
  sed "s/JOB/$job/" .harness/sequence-job.hcl >"$job/job.hcl"
  printf 'type = "%s"\ncount = %s\nfeatures = [%s]\n' "$2" "$3" "$(printf '"%s",' "${@:4}")" >"$job/vars.hcl"
  echo 0 | tee "$job/revision" >"$job/tag"
  change_variable
  submit
}

# Runs an action on a job, and keeps its exit code for the next checkpoint.
act() {
  local job=$1 status=0
  echo "[${SECONDS}s] $*" >&2
  "${@:2}" || status=$?
  echo "${*:2}: exit code $status" >>"$job/report"
}

# Actions

submit() {
  nomad job run -detach -preserve-counts -var-file "$job/vars.hcl" -var "fault=${1:-none}" \
    -var "revision=$(<"$job/revision")" -var "tag=$(<"$job/tag")" "$job/job.hcl"
}

edit_in_place() { echo $step >"$job/tag" && submit; }

edit() { echo $step >"$job/revision" && submit; }

edit_twice() { submit interim && sleep 1 && edit; }

deploy_broken() { submit "$1"; }

# Nomad also tries to restart allocations that have ended, and fails; nomadctl skips them.
restart() {
  api "job/$job/allocations" | jq -e 'all(.DesiredStatus != "run" or .ClientStatus == "running")' &&
    timeout 90 nomad job restart -yes -on-error fail -batch-size 100% "$@" "$job"
}

scale() {
  local count
  count=$(api "job/$job" | jq '.TaskGroups[0].Count')
  nomad job scale -detach "$job" $((count == 0 ? 1 : count + $1))
}

revert() { nomad job revert -detach "$job" 0; }

promote() { nomad job promote -detach "$job"; }

stop() { nomad job stop -detach "$job"; }

# The new allocations are placed while the old ones are still shutting down.
stop_and_run() {
  stop && await_api "job/$job/allocations" 'all(.DesiredStatus != "run" or .ClientStatus != "running")' && submit
}

change_variable() { api "var/nomad/jobs/$job" -X PUT -d "{\"Items\": {\"value\": \"$step\"}}" >/dev/null; }

first_alloc() {
  api "job/$job/allocations" |
    jq -er 'map(select(.ClientStatus == "running")) | min_by([.Name, .JobVersion, .NodeName]).ID'
}

stop_alloc() {
  local id
  id=$(first_alloc) && nomad alloc stop -detach "$id"
}

# The task fails, and so does every restart in the same allocation.
crash() {
  local id
  id=$(first_alloc) && touch "crashed/$id" && kill -KILL "$(<"pids/$id")"
}

# Events, which affect all jobs

drain() {
  local drained=$active
  active=$spare spare=$drained
  set_eligibility $active eligible
  nomad node drain -enable -yes -detach -deadline 15s "$(node_id $drained)"
}

await_clients() {
  local agent
  for agent in c1 c2 c3; do WAIT=180 await api "client/stats?node_id=$(node_id $agent)"; done
}

# A Nomad client can hang in its shutdown, and is then killed as systemd would do.
restart_client() {
  WAIT=15 stop_agent $active "${1:-TERM}" || stop_agent $active KILL
  start_agent $active && await_clients
}

restart_server() { restart_agent c1 && await_clients; }

# Checkpoints

is_idle() {
  api '{evaluations,allocations,deployments,nodes}' --no-globoff | jq -e --slurp '
    def awaits_promotion: .TaskGroups.app | .DesiredCanaries > 0 and .HealthyAllocs > 0 and (.Promoted or .AutoPromote | not);
    [.[0][] | select(.Status == "blocked").JobID] as $blocked |
    (.[0] | all(.Status != "pending")) and
    (.[1] | all(.ClientStatus != "pending" and (.ClientStatus != "running" or .DesiredStatus == "run"))) and
    (.[2] | all(.Status != "running" or awaits_promotion or (.JobID | IN($blocked[])))) and
    (.[3] | all(.Drain | not))
  ' >/dev/null
}

# Unlike `settle`, this waits for deployments and drains, and never fails: a job that is stuck or restless is a result.
await_rest() {
  local deadline=$((SECONDS + 180)) quiet_polls=0 indexes previous=
  while ((SECONDS < deadline && quiet_polls < 25)); do
    sleep 2
    indexes=$(api '{evaluations,allocations,deployments}?per_page=1' --no-globoff --include | grep -i '^x-nomad-index')
    if [ "$indexes" = "$previous" ]; then quiet_polls=$((quiet_polls + 1)); else quiet_polls=0; fi
    previous=$indexes
    if ((quiet_polls == 3)) && is_idle; then break; fi
  done
}

print_traces() {
  grep -sH '' starts/* ./*/finished /run/agents/*/alloc/*/{alloc/data/history,main/local/config} || true
  ps -eww -o args | awk '$2 ~ /sequence-task.sh$/ { print $3 "/process:" $4 }'
}

# Observes each job as "JOB STEP" once the cluster has come to rest.
checkpoint() {
  local job line paths=jobs,deployments,allocations
  for job in "${sequence_jobs[@]}"; do paths+=",service/$job,service/$job-task"; done

  await_rest
  api "{$paths}" --no-globoff >"logs/step-$step.json"
  api deployments >>deployments.json
  jq -r --slurp --slurpfile history deployments.json --rawfile traces <(print_traces) \
    -f .harness/sequence-report.jq "logs/step-$step.json" >reports
  while read -r job line; do echo "$line" >>"$job/report"; done <reports

  for job in "${sequence_jobs[@]}"; do observe_exact "$job $step" cat "$job/report"; done
  rm ./*/report
  step=$((step + 1))
}
